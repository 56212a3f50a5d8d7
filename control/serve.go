package control

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"os"
	"os/user"
	"path/filepath"
	"strconv"
	"sync"
	"time"

	"example.com/ledger/internal/base/descriptors/sockets"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/stream"
)

// Serve answers requests for a stream that is open for writing, until the result is
// closed, which waits for nobody. It is for the option Control of package stream, which
// closes it with the stream. The socket has mode 0600. One that a dead writer left is
// replaced; anything else of that name is an error. Others: ErrUnsupported, the system's.
func Serve(s *stream.Stream) (io.Closer, error) {
	if !supported {
		return nil, ErrUnsupported
	}
	dir, err := filepath.Abs(s.Info().Dir) // the program may go elsewhere
	if err != nil {
		return nil, fmt.Errorf("ledger: control: %w", err)
	}
	l, info, err := listen(dir)
	if err != nil {
		return nil, fmt.Errorf("ledger: control of %s: %w", dir, err)
	}
	v := &server{stream: s, listener: l, path: filepath.Join(dir, Socket), socket: info,
		slots: make(chan struct{}, together), open: make(map[net.Conn]bool)}
	go v.run()
	return v, nil
}

// listen makes the socket. It gets its name when its mode is right.
func listen(dir string) (*net.UnixListener, fs.FileInfo, error) {
	path := filepath.Join(dir, Socket)
	temp := path + disk.TempSuffix
	for _, old := range []string{path, temp} {
		switch info, err := os.Lstat(old); {
		case errors.Is(err, fs.ErrNotExist):
		case err != nil:
			return nil, nil, err
		case info.Mode()&fs.ModeSocket == 0:
			return nil, nil, fmt.Errorf("%s exists and is not a socket", old)
		}
	}
	if err := os.Remove(temp); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, nil, err
	}
	short, done, err := address(temp)
	if err != nil {
		return nil, nil, err
	}
	defer done()
	l, err := net.ListenUnix("unix", &net.UnixAddr{Name: short, Net: "unix"})
	if err != nil {
		return nil, nil, err
	}
	l.SetUnlinkOnClose(false) // it gets another name, and is removed by that
	info, err := publish(temp, path, dir)
	if err != nil {
		_ = l.Close()
		_ = os.Remove(temp)
		return nil, nil, err
	}
	return l, info, nil
}

// publish gives a socket its mode, its owner and its name.
func publish(temp, path, dir string) (fs.FileInfo, error) {
	if err := os.Chmod(temp, 0o600); err != nil {
		return nil, err
	}
	giveTo(temp, dir)
	if err := os.Rename(temp, path); err != nil {
		return nil, err
	}
	return os.Lstat(path)
}

type server struct {
	stream   *stream.Stream
	listener *net.UnixListener
	path     string
	socket   fs.FileInfo
	slots    chan struct{} // taken while a request is worked on

	mu     sync.Mutex
	open   map[net.Conn]bool // connections whose request has not come yet
	closed bool
}

// run takes connections until the listener is closed.
func (v *server) run() {
	for {
		v.slots <- struct{}{}
		c, err := sockets.Open(v.listener.AcceptUnix)
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err != nil { // no descriptor is free, say: they come back
			<-v.slots
			time.Sleep(acceptDelay)
			continue
		}
		go func() {
			defer func() { <-v.slots }()
			defer c.Close()
			v.converse(c)
		}()
	}
}

// acceptDelay spaces out tries to take a connection where the system has no room.
const acceptDelay = 100 * time.Millisecond

// converse answers one request.
func (v *server) converse(c *net.UnixConn) {
	var a answer
	r, err := v.receive(c)
	s := v.stream
	if uid, perr := peerUser(c); err == nil && perr == nil && s.Info().Evidence {
		s = s.As(principalOf(uid))
	}
	if err == nil {
		a, err = carryOut(s, r)
	}
	if errors.Is(err, errSilent) {
		return
	}
	if err != nil {
		a = answer{Err: protocol.NewError(err)}
	}
	a.PID = os.Getpid()
	_ = c.SetWriteDeadline(time.Now().Add(answerTime))
	_ = json.NewEncoder(c).Encode(a) // who has gone needs no answer
}

// errSilent: nothing came that could be answered.
var errSilent = errors.New("no request")

// receive reads a request of somebody who may ask.
func (v *server) receive(c *net.UnixConn) (r request, err error) {
	if !v.listed(c, true) {
		return r, errSilent
	}
	defer v.listed(c, false)
	if err := trusted(c, filepath.Dir(v.path)); err != nil {
		return r, err
	}
	_ = c.SetReadDeadline(time.Now().Add(requestTime))
	return readRequest(c)
}

// readRequest reads a request. What ends before its line does is none: errSilent.
func readRequest(from io.Reader) (r request, err error) {
	start := bufio.NewReader(io.LimitReader(from, requestMax))
	line, err := start.ReadBytes('\n')
	if errors.Is(err, io.EOF) && len(line) == requestMax {
		return r, fmt.Errorf("ledger: a request has more than %d bytes", requestMax)
	}
	if err != nil {
		return r, errSilent
	}
	if err := json.Unmarshal(line, &r); err != nil {
		return r, fmt.Errorf("ledger: not a request: %w", err)
	}
	r.state, err = io.ReadAll(io.LimitReader(io.MultiReader(start, from), min(r.Size, metafile.SidecarMax)))
	if err != nil || int64(len(r.state)) != r.Size {
		return r, errSilent
	}
	return r, nil
}

// listed notes that a connection's request is awaited, or no longer. It is false where
// the server has been closed.
func (v *server) listed(c net.Conn, on bool) bool {
	v.mu.Lock()
	defer v.mu.Unlock()
	if on && !v.closed {
		v.open[c] = true
	} else {
		delete(v.open, c)
	}
	return !v.closed
}

// Close takes the socket away. Requests that are worked on end with the stream.
func (v *server) Close() error {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.closed {
		return nil
	}
	v.closed = true
	for c := range v.open {
		_ = c.Close()
	}
	// The directory may have been renamed, and another one have its path.
	if now, err := os.Lstat(v.path); err == nil && os.SameFile(now, v.socket) {
		_ = os.Remove(v.path) // the next writer replaces what stays
	}
	return v.listener.Close()
}

// principalOf names a caller in the audit log. The kernel supplies the user ID, so a caller cannot choose it.
func principalOf(uid int) string {
	name := fmt.Sprint("uid ", uid)
	if u, err := user.LookupId(strconv.Itoa(uid)); err == nil {
		name = u.Username
	}
	host, _ := os.Hostname() // the user alone still identifies the caller
	return name + "@" + host + " (control socket)"
}

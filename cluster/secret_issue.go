package cluster

// A cluster that an earlier release has created may have neither TLS nor a secret. Its leader then issues one:
//
//  1. The leader offers a secret to every member, which saves it as secret.offered. The leader tries again until
//     all members are upgraded and running.
//  2. The leader renames its own file to secret, and ends all connections. From then on it demands the secret.
//  3. A member does the same when another node proves that it demands the offered secret.
//
// A member takes an offer only from the leader of its present term, and a new leader offers the secret that it has
// taken. So once all members have taken one secret, no other is ever offered. The secret is not in the log, which more
// users may read.

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"time"

	"example.com/ledger/cluster/internal/state"
)

const (
	opSecret    = "secret"
	offeredFile = secretFile + ".offered"
)

// A secretOffer is the question of opSecret.
type secretOffer struct {
	Term   uint64 `json:"term"`
	Secret string `json:"secret"`
}

// lacksSecret reports whether the node port admits anyone.
func (s *nodeSecret) lacksSecret() bool { return s.n.o.TLS == nil && s.required() == "" }

// issueWhenLeading runs until the node has a secret, or stops.
func (s *nodeSecret) issueWhenLeading() {
	n, logged := s.n, ""
	for s.lacksSecret() {
		now, changed := n.roles.get()
		if now.Here {
			s.issuing.Lock()
			err := s.issue(n.ctx)
			s.issuing.Unlock()
			if err != nil && err.Error() != logged && n.ctx.Err() == nil {
				logged = err.Error()
				n.o.Logger.Warn("the cluster gets its secret when every member is upgraded and running", "err", err)
			}
		}
		select {
		case <-n.ctx.Done():
			return
		case <-changed:
		case <-time.After(n.o.ElectionTimeout):
		}
	}
}

// join is Node.join, unless the cluster can get its secret first. The new node then asks again, and must prove it.
func (s *nodeSecret) join(ctx context.Context, m state.Member, hasSecret bool) (joined, error) {
	if s.n.o.TLS != nil || (hasSecret && !s.lacksSecret()) {
		return s.n.join(ctx, m)
	}
	s.issuing.Lock() // so that no member is added without an offer
	defer s.issuing.Unlock()
	if s.issue(ctx) == nil {
		return joined{}, nil
	}
	return s.n.join(ctx, m)
}

// issue returns nil if the node has a secret afterwards. The caller holds s.issuing.
func (s *nodeSecret) issue(ctx context.Context) error {
	if !s.lacksSecret() {
		return nil
	}
	n := s.n
	ctx, cancel := context.WithTimeout(ctx, 4*n.o.ElectionTimeout)
	defer cancel()
	if _, err := n.leading(ctx); err != nil {
		return err
	}
	offer := secretOffer{Term: n.Leader().Term}
	var err error
	if offer.Secret, err = s.take(n.id.Node, offer); err != nil {
		return err
	}
	members := n.members().All
	for _, m := range members {
		if m.ID == n.id.Node {
			continue
		}
		if m.Knows() <= state.LevelParties {
			return fmt.Errorf("node %d runs an earlier release", m.ID)
		}
		if err := n.call(ctx, m.ID, question{Op: opSecret, Secret: &offer}, io.Discard); err != nil {
			return fmt.Errorf("node %d: %w", m.ID, err)
		}
	}
	if err := n.Barrier(ctx); err != nil { // an earlier join may still be in the log
		return err
	}
	if !slices.EqualFunc(members, n.members().All, func(a, b state.Member) bool { return a.ID == b.ID }) {
		return errors.New("the members have changed")
	}
	s.requireOffered()
	return nil
}

// take saves the offer of a leader, and returns its secret. The leader's own offer has none yet.
func (s *nodeSecret) take(leader uint64, offer secretOffer) (string, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	n := s.n
	if now := n.Leader(); now.Node != leader || now.Term != offer.Term {
		return "", errors.New("the leader has changed")
	}
	if n.o.TLS != nil || s.text != "" {
		return "", errors.New("the node needs no secret")
	}
	text := cmp.Or(offer.Secret, s.offered, rand.Text())
	if text != s.offered {
		if err := writeSecret(n.fsys, n.root, offeredFile, text); err != nil {
			return "", err
		}
		s.offered = text
		n.net.OfferSecret(text)
	}
	return text, nil
}

// serveOffer answers opSecret.
func (s *nodeSecret) serveOffer(from uint64, offer *secretOffer) error {
	if offer == nil || offer.Secret == "" || len(offer.Secret) > nameMax {
		return errors.New("an offer without a valid secret")
	}
	_, err := s.take(from, *offer)
	return err
}

// requireOffered makes the offered secret the node's. Every member has taken it.
func (s *nodeSecret) requireOffered() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.text != "" {
		return
	}
	n := s.n
	dir := filepath.Join(n.root, nodeDir)
	err := n.fsys.Rename(filepath.Join(dir, offeredFile), filepath.Join(dir, secretFile))
	if err == nil {
		err = n.fsys.SyncDir(dir)
	}
	if err != nil { // after a restart, the node still has the offer
		n.o.Logger.Warn("cannot save the cluster's secret", "err", err)
	}
	s.text = s.offered
	s.shareLocked()
	n.net.RequireSecret()
	n.o.Logger.Info("the node port now demands the cluster's secret", "file", filepath.Join(dir, secretFile))
}

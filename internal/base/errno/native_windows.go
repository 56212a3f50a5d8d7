package errno

import (
	"syscall"

	"golang.org/x/sys/windows"
)

var native = map[syscall.Errno][]syscall.Errno{
	syscall.EADDRINUSE:   {windows.WSAEADDRINUSE},
	syscall.ECONNREFUSED: {windows.WSAECONNREFUSED, windows.ERROR_CONNECTION_REFUSED},
	syscall.ECONNRESET:   {windows.WSAECONNRESET, windows.WSAECONNABORTED, windows.ERROR_NETNAME_DELETED},
	syscall.EFAULT:       {windows.ERROR_NOACCESS},
	syscall.EIO: {windows.ERROR_IO_DEVICE, windows.ERROR_CRC, windows.ERROR_READ_FAULT, windows.ERROR_WRITE_FAULT,
		windows.ERROR_SECTOR_NOT_FOUND, windows.ERROR_DEVICE_HARDWARE_ERROR},
	syscall.ENOMEM: {windows.ERROR_NOT_ENOUGH_MEMORY, windows.ERROR_OUTOFMEMORY},
	syscall.EPIPE:  {windows.ERROR_BROKEN_PIPE, windows.ERROR_NO_DATA},
	syscall.EROFS:  {windows.ERROR_WRITE_PROTECT},
}

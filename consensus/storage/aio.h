/* Keeps the kernel's asynchronous writes from holding up the loop.
 *
 * libraft makes these writes with syscall(). Programs that link this file get our version of it.
 *
 * Submitting a write blocks if the file system is frozen, for example during a backup of a virtual
 * machine. It is said to block on NFS and dying disks, too. libraft asks for RWF_NOWAIT, but the
 * kernel checks that too late: aio_write() enters the file system first. So a thread submits the
 * write, and the loop is notified as usual. That delays each write until the thread runs: by
 * about 50 us when nodes share two processors.
 *
 * libraft makes a context for each segment of the log, and destroys it on the loop when the segment
 * is full (uvWriterCleanUpAndFireCloseCb). io_destroy() waits until no processor uses the context
 * any more: 30 ms on an idle machine, 170 ms on a busy one. This happens once per 8 MB of the log.
 * Nothing is being written with the context by then, so nobody needs to wait, and a thread destroys
 * it. */
#ifndef HOLDFAST_CONSENSUS_STORAGE_AIO_H
#define HOLDFAST_CONSENSUS_STORAGE_AIO_H

/* Start the thread that submits libraft's AIO writes. A second call has no effect. */
void aio_start_submit_thread(void);

#endif

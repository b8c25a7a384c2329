import type { Dial } from '@drover/protocol/node'
import type { LoopbackClient } from '../host/loopback.ts'
import type { AbsolutePath } from '../host/path.ts'

/** What the health checks measure in addition to what `HostReader` offers. None of it changes anything. */
export type HealthProbes = {
  /** Sends an HTTPS request, and keeps the connection for the next round of checks. */
  readonly request: LoopbackClient
  /** Like `request`, but each round opens a new connection, as a new client would. */
  readonly requestAsNewClient: LoopbackClient
  readonly dial: Dial
  /** Sends one UDP packet of a size, with its headers, to a closed port. True if the peer's kernel refuses it. */
  readonly reaches: (to: { readonly ip: string; readonly port: number }, bytes: number) => Promise<boolean>
  /** True if a gRPC server responds at a Unix socket. The kernel accepts connections even for a frozen one. */
  readonly pingGrpc: (socket: AbsolutePath) => Promise<boolean>
  /** Looks up a name at one DNS server, which is an IP address with an optional port. */
  readonly resolve: (server: string, name: string) => Promise<DnsOutcome>
  /** False if an fsync of the file takes longer than this. It writes nothing of its own. */
  readonly syncsWithin: (path: AbsolutePath, ms: number) => Promise<boolean>
  readonly capacity: (path: AbsolutePath) => Promise<{ readonly bytes: Capacity; readonly inodes: Capacity }>
}

/** A file system's size, and how much of it is available to ordinary users. */
export type Capacity = { readonly total: number; readonly free: number }

/** `wrong` means that a DNS server answered, but with an error. */
export type DnsOutcome = 'resolved' | 'wrong' | 'noAnswer'

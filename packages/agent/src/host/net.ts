import type { BackupUploadStatus } from '@drover/protocol'
import type { BackupEncryptor } from '@drover/protocol/node'
import type { HostSubsystem } from './subsystem.ts'
import type { AbsolutePath } from './path.ts'

/**
 * The destination of a backup upload: the coordinator's URL, the base64 SHA-256 of its public key info, and
 * the Authorization header.
 */
export type UploadTarget = {
  readonly url: string
  readonly pin: string | null
  readonly authorization: string
}

/**
 * A file download. `pin` is the base64 SHA-256 of the server's public key info, and `authorization` is only
 * sent to a pinned server.
 */
export type DownloadRequest = {
  readonly url: string
  readonly to: AbsolutePath
  readonly maxBytes: number
  readonly pin: string | null
  readonly authorization?: string
  readonly onBytes: (bytes: number, total: number | null) => void
  /** Called with a status message before each further attempt. */
  readonly onRetry?: (message: string) => void
}

/**
 * A file to upload to the coordinator, encrypted frame by frame. `onBytes` reports how much of the encrypted
 * backup has arrived.
 */
export type UploadRequest = UploadTarget & {
  readonly from: AbsolutePath
  readonly sealer: BackupEncryptor
  readonly onBytes: (bytes: number, total: number) => void
}

/** Read-only queries over the network. */
export type NetReader = {
  /** True if an mDNS query about one of this host's IPv4 addresses passes its firewall, and is answered. */
  readonly answersMdns: (address: string, timeoutMs: number) => Promise<boolean>
  /**
   * Returns how much of a backup the coordinator has received. Throws DroverError copy.unreached, or the
   * coordinator's error.
   */
  readonly uploaded: (target: UploadTarget) => Promise<BackupUploadStatus>
}

/** File downloads and uploads. */
export type NetWriter = NetReader & {
  /**
   * Downloads over HTTP(S) to a new file and resolves with its size and SHA-256. Throws DroverError
   * binary.origin.
   */
  readonly download: (
    download: DownloadRequest,
  ) => Promise<{ readonly bytes: number; readonly sha256: string }>
  /**
   * Uploads a file to the coordinator, resuming a partial upload and retrying a few times after a dropped
   * connection. Resolves with the bytes sent. Throws DroverError copy.unreached, or the coordinator's error.
   */
  readonly upload: (upload: UploadRequest) => Promise<{ readonly sent: number }>
  /** Uploads a file as it is, in one request. Throws like `upload`. */
  readonly send: (file: UploadTarget & { readonly from: AbsolutePath }) => Promise<void>
}

/** The mutating methods of `host.net`. */
export const NET_MUTATIONS: HostSubsystem<NetReader, NetWriter> = {
  download: ({ to }) => to,
  upload: ({ from }) => from,
  send: ({ from }) => from,
}

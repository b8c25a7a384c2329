import type { HostId, Time } from '@drover/protocol'
import type { BackupManifest, RetentionPolicy, SignedManifest, TargetKind } from '@drover/protocol/backups'

type LocationBase = {
  /** The name of the host or target. */
  readonly name: string
  /** The copies that are believed to be intact, by id. Only this coordinator's own backups are listed. */
  readonly copies: ReadonlyMap<string, SignedManifest>
  /** When the location last confirmed its copies, or null if it hasn't since the coordinator started. */
  readonly checkedAt: Time | null
  /** Describes each file that the last listing couldn't read. */
  readonly unreadable?: readonly string[]
  /** Why the location last failed, with the next step, or null if it works. */
  readonly error: string | null
  /** True for a folder that is lost with the coordinator's machine. It is known from its first listing on. */
  readonly isOnCoordinatorMachine?: boolean
  /** Streams a copy's encrypted archive. The caller checks the bytes against the manifest. */
  readonly read: (backup: BackupManifest, signal: AbortSignal) => AsyncIterable<Uint8Array>
}

/** A place other than the coordinator's data directory that holds copies of backups. */
export type BackupLocation =
  | (LocationBase & { readonly kind: 'host'; readonly host: HostId })
  | (LocationBase & {
      readonly kind: TargetKind
      readonly retention: RetentionPolicy
      /** The clusters whose backups it gets, if not all. */
      readonly clusters?: readonly string[] | null
      /** The limit for uploads, in bytes per second. */
      readonly bandwidth?: number | null
      /** Deletes a copy. Resolves with false if object lock still protects it. */
      readonly remove: (backup: BackupManifest, signal: AbortSignal) => Promise<boolean>
      /** Whether object lock refused a copy's removal too recently to try again. */
      readonly isLocked?: (backup: BackupManifest) => boolean
      /** Lists the copies again, and replaces this entry. */
      readonly refresh?: (signal: AbortSignal) => Promise<void>
    })

/** Whether a location is a target that survives the loss of the site's machines. */
export const isOffSite = ({ kind, isOnCoordinatorMachine }: BackupLocation): boolean =>
  kind !== 'host' && isOnCoordinatorMachine !== true

/** The keys of `backupLocations`. */
export const hostLocationKey = (host: HostId): string => `host/${host}`

export const targetLocationKey = (name: string): string => `target/${name}`

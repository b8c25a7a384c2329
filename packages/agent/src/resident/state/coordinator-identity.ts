import { rmSync } from 'node:fs'
import { base64UrlUpTo, tlsPinSchema } from '@drover/protocol/wire'
import {
  equalBytes,
  latestCoordinatorIdentity,
  listCoordinatorIdentities,
  type PinnedIdentity,
  type VerifyKey,
  writeFileDurably,
} from '@drover/protocol/node'
import * as z from 'zod'
import { readJsonFile, readOrQuarantine, StateFileError } from './state-file.ts'

/**
 * The coordinator's signed key changes. The resulting TLS `pin` is stored too, so that steps can read it
 * without verifying the signatures again.
 */
const StoredSchema = z.strictObject({ pin: tlsPinSchema, succession: z.array(base64UrlUpTo(1_024)).max(64) })

const read = (file: string): z.infer<typeof StoredSchema> =>
  readJsonFile(file, StoredSchema, { maxBytes: 131_072, secret: false })

/** Tracks the coordinator's current key and certificate pin across key rotations. */
export type CoordinatorIdentityStore = {
  readonly current: () => PinnedIdentity
  /** Every signing key the coordinator has had, oldest first. Stored data may be signed by any of them. */
  readonly keys: () => readonly VerifyKey[]
  /** Applies the coordinator's signed list of key changes and returns true if its key or TLS pin changed. */
  readonly applySuccession: (succession: readonly string[]) => boolean
}

type InstalledIdentity = Omit<PinnedIdentity, 'serial'>

/**
 * The coordinator's key and TLS pin from the join command, and a logger. `epoch` is the highest coordinator
 * start counter seen. Key changes from before that start are ignored, so that a stolen old key can't be used
 * to replay them.
 */
type IdentityStoreOptions = InstalledIdentity & {
  readonly epoch: () => number
  readonly log: (line: string) => void
}

const isSame = (a: PinnedIdentity, b: PinnedIdentity): boolean =>
  a.pin === b.pin && equalBytes(a.key.publicKey, b.key.publicKey)

/** Returns all signing keys of the coordinator, starting from the installed one. Read-only, for use by steps. */
export const readCoordinatorKeys = (file: string, install: InstalledIdentity): readonly VerifyKey[] => {
  try {
    return listCoordinatorIdentities({ ...install, serial: 0 }, read(file).succession).map(({ key }) => key)
  } catch (error) {
    if (error instanceof StateFileError) return [install.key]
    throw error
  }
}

/**
 * Starts from the coordinator's key and TLS pin in the join command, and applies the signed key changes
 * stored in `file`. Deletes the file if it belongs to another coordinator, as after a reinstall.
 */
export const openCoordinatorIdentity = (
  file: string,
  { key, pin, epoch, log }: IdentityStoreOptions,
): CoordinatorIdentityStore => {
  const first: PinnedIdentity = { key, pin, serial: 0 }
  const instead = 'it will be fetched from the coordinator again'
  const stored = readOrQuarantine(file, () => read(file), { log, instead })
  let all = listCoordinatorIdentities(first, stored?.succession ?? [])
  const current = (): PinnedIdentity => all.at(-1) ?? first
  if (stored !== null && all.length === 1) rmSync(file, { force: true })
  return {
    current,
    keys: () => all.map((one) => one.key),
    applySuccession: (succession) => {
      const before = current()
      const next = latestCoordinatorIdentity(
        { ...before, serial: Math.max(before.serial, epoch()) },
        succession,
      )
      if (isSame(next, before)) return false
      const content = { pin: next.pin, succession: [...succession] }
      writeFileDurably(file, `${JSON.stringify(content)}\n`, 0o600)
      all = [...all, next]
      log(`the coordinator has new keys, signed with the one before; its certificate: ${next.pin}`)
      return true
    },
  }
}

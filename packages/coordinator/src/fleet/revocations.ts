import { createHash } from 'node:crypto'
import { existsSync, readFileSync } from 'node:fs'
import { writeFileDurably } from '@drover/protocol/node'
import type { DataDir } from '../system/data-dir.ts'
import type { Changes } from '../store/changes.ts'
import { isDiskFault } from '../store/is-disk-fault.ts'

/**
 * The ids of permanently removed hosts, revoked tokens and other removed records. They are kept in a file
 * next to the database, so that restoring an older database backup can't readmit them.
 */
export type Revocations = {
  readonly has: (id: string) => boolean
  readonly all: () => readonly string[]
  readonly add: (ids: readonly string[]) => void
  /**
   * Records the removal of a record whose name can be used again. `version` is its revision or time, and a
   * later record of that name must get a higher one.
   */
  readonly addRecord: (name: string, version?: number) => void
  /** Returns the highest version of a record that was removed, or 0. */
  readonly removedUpTo: (name: string) => number
}

const nameOf = (kind: string, identity: string | Buffer): string =>
  `${kind}-${createHash('sha256').update(identity).digest('hex').slice(0, 32)}`

/** The names under which removed records are listed. */
export const RECORD_NAMES = {
  recoveryKey: (recipient: string) => nameOf('recovery-key', recipient),
  releaseKey: (key: string) => nameOf('release-key', key),
  target: (name: string) => nameOf('target', name),
  template: (name: string) => nameOf('template', name),
  channel: (encryptedAddress: Buffer) => nameOf('channel', encryptedAddress),
  secret: ({ cluster, name }: { readonly cluster: string; readonly name: string }) =>
    nameOf('secret', `${cluster}/${name}`),
} as const

const read = (file: string): string[] =>
  existsSync(file)
    ? readFileSync(file, 'utf8')
        .split('\n')
        .filter((line) => /^[a-z0-9-]+$/.test(line))
    : []

/**
 * Loads the file of revoked host and token ids. Every addition rewrites the whole file, so an id that
 * couldn't be written to a full disk is saved with the next addition.
 */
export const openRevocations = ({ removed }: Pick<DataDir, 'removed'>): Revocations => {
  const ids = new Set(read(removed))
  const add: Revocations['add'] = (more) => {
    if (more.every((id) => ids.has(id))) return
    for (const id of more) ids.add(id)
    try {
      writeFileDurably(removed, `${[...ids].join('\n')}\n`)
    } catch (error) {
      if (!isDiskFault(error)) throw error
    }
  }
  return {
    has: (id) => ids.has(id),
    all: () => [...ids],
    add,
    addRecord: (name, version = 1) => add([`${name}-${String(version)}`]),
    removedUpTo: (name) =>
      [...ids]
        .filter((id) => id.startsWith(`${name}-`))
        .reduce((highest, id) => Math.max(highest, Number(id.slice(name.length + 1))), 0),
  }
}

/** Returns the ids of the hosts and API tokens that the changes revoke. */
export const revokedIdsOf = ({ hosts = [], apiTokens = [] }: Changes): readonly string[] => [
  ...hosts.filter(({ state }) => state === 'revoked').map(({ id }) => id),
  ...apiTokens.filter((token) => token.revoked_at !== null).map(({ id }) => id),
]

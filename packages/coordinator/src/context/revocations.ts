import { existsSync, readFileSync } from 'node:fs'
import { writeFileDurably } from '@drover/protocol/node'
import type { DataDir } from '../system/data-dir.ts'
import type { Changes } from '../store/changes.ts'
import { isDiskFault } from '../store/is-disk-fault.ts'

/**
 * The ids of permanently removed hosts and revoked tokens. They are kept in a file next to the database, so
 * that restoring an older database backup can't readmit them.
 */
export type Revocations = {
  readonly has: (id: string) => boolean
  readonly all: () => readonly string[]
  readonly add: (ids: readonly string[]) => void
}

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
  return {
    has: (id) => ids.has(id),
    all: () => [...ids],
    add: (more) => {
      if (more.every((id) => ids.has(id))) return
      for (const id of more) ids.add(id)
      try {
        writeFileDurably(removed, `${[...ids].join('\n')}\n`)
      } catch (error) {
        if (!isDiskFault(error)) throw error
      }
    },
  }
}

/** Returns the ids of the hosts and API tokens that the changes revoke. */
export const revokedIdsOf = ({ hosts = [], apiTokens = [] }: Changes): readonly string[] => [
  ...hosts.filter(({ state }) => state === 'revoked').map(({ id }) => id),
  ...apiTokens.filter((token) => token.revoked_at !== null).map(({ id }) => id),
]

import { readdirSync } from 'node:fs'
import { createFakeIo } from '@drover/test/kit/cli/fake-io.ts'
import { createFolderHost, createTestSession, type HostFiles } from '@drover/test/kit/cli/folder-host.ts'
import { expect, it } from 'vitest'
import { CliError } from '../cli-error.ts'
import type { Io } from '../io.ts'
import { overrideIo } from '../override-io.ts'
import { describeDatabaseRollback } from './describe-rollback.ts'
import { BACKUPS, DATA_DIR, INSTALL_DIR } from './switch-release.ts'

const VERSIONS = { from: '0.37.0-bbbbbbbbbbbb', to: '0.31.2-aaaaaaaaaaaa' }
const BACKUP = { [`${BACKUPS}/before-${VERSIONS.from}-20270104T093000Z.db`]: '' }
const UPGRADED_AT = Date.parse('2027-01-04T09:30:00Z')
const OPENS = 'touch "$3"'
const REFUSES = 'echo "drover.db was written by a newer version of Drover (schema 12)" >&2; exit 1'

/** `older` is what the older release does. Without `entries`, the coordinator doesn't answer. */
const describeWith = async (
  older: string,
  files: HostFiles,
  entries?: readonly object[],
): Promise<string> => {
  const host = createFolderHost('one', {
    ...files,
    [`${DATA_DIR}/drover.db`]: '',
    '/usr/local/bin/runuser': '#!/bin/sh\nshift 3; exec "$@"',
    [`${INSTALL_DIR}/releases/${VERSIONS.to}/node`]: `#!/bin/sh\n${older}`,
  })
  const call = async (): Promise<object> => {
    if (entries === undefined) throw new CliError(1, "the coordinator doesn't answer")
    return { entries }
  }
  const io = overrideIo(createFakeIo(), { client: () => ({ call }) as unknown as ReturnType<Io['client']> })
  const step = await describeDatabaseRollback(createTestSession(io), host, VERSIONS)
  expect(readdirSync(host.folder + DATA_DIR)).not.toContain('rollback-check.db')
  return step
}

it.each([OPENS, 'echo "its disk is full" >&2; exit 1'])(
  'the database stays if the older release runs: %s',
  async (older) => {
    expect(await describeWith(older, BACKUP)).toMatch(/^keep its database; only if .* 2027-01-04 09:30/)
    expect(await describeWith(older, {})).toBe('keep its database')
  },
)

it("names what is discarded if the older release can't read the database", async () => {
  const entry = (minutes: number, text: string, refused: string | null = null): object => ({
    at: UPGRADED_AT + minutes * 60_000,
    who: 'anna',
    text,
    refused,
  })
  const entries = [entry(9, 'delete home', 'no right'), entry(5, 'store the secret db'), entry(-1, 'approve')]
  const step = await describeWith(REFUSES, BACKUP, entries)
  expect(step).toMatch(/^restore the backup of 2027-01-04 09:30.* 0\.31\.2 can't read.*\n.*DISCARDS/)
  expect(step).toMatch(/Since then:\n +2027-01-04 09:35.* anna: store the secret db\n +A copy/)
  expect(await describeWith(REFUSES, BACKUP)).toMatch(/DISCARDS.*settings\.\n +A copy/)
})

it.each([
  [{}, 'the backup from before the upgrade is missing'],
  [{ ...BACKUP, [`${DATA_DIR}/database.json`]: '' }, "can't read the PostgreSQL database"],
])('refuses a rollback that would leave the coordinator without a database (case %#)', (files, message) =>
  expect(describeWith(REFUSES, files)).rejects.toThrow(message),
)

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import Database from 'better-sqlite3'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { type DataDir, type Settings, dataDirAt, initDataDir, readKeys } from '../../system/data-dir.ts'
import { encryptSecret, writeSecret } from '../../store/secrets.ts'
import { readSetting, writeSetting } from '../../store/settings.ts'
import { openSqlite, type OpenedDatabase } from '../../store/sqlite/open.ts'
import { restoreDatabase } from './restore.ts'

const SETTINGS: Settings = {
  version: 1,
  listen: { host: '127.0.0.1', port: 8443 },
  advertise: ['https://127.0.0.1:8443'],
}
const fixture = {} as { root: string; dataDir: DataDir; copy: string; said: string }

/**
 * Creates a backup and a live database that differ: the `marker` setting is 'older' in the backup and 'newer'
 * in the live one, which also has the higher epoch.
 */
beforeEach(async () => {
  fixture.root = mkdtempSync(join(tmpdir(), 'drover-restore-'))
  fixture.said = ''
  fixture.dataDir = dataDirAt(join(fixture.root, 'home'))
  fixture.copy = join(fixture.root, 'copy.db')
  await initDataDir(fixture.dataDir, SETTINGS)
  await withDatabase(fixture.dataDir, async ({ db, backup }) => {
    const { kek } = await readKeys(fixture.dataDir)
    await writeSecret(
      db,
      await encryptSecret({ id: 'cluster/home/token', value: new Uint8Array(9), kek, now: 1 }),
    )
    await writeSetting(db, { key: 'join-token-pin/marker', value: 'older' })
    await writeSetting(db, { key: 'epoch', value: 2 })
    await backup(fixture.copy)
    await writeSetting(db, { key: 'join-token-pin/marker', value: 'newer' })
    await writeSetting(db, { key: 'epoch', value: 5 })
  })
})
afterEach(() => rmSync(fixture.root, { recursive: true, force: true }))

const withDatabase = async <T>(
  { database }: Pick<DataDir, 'database'>,
  work: (opened: OpenedDatabase) => Promise<T>,
): Promise<T> => {
  const opened = await openSqlite(database, { now: 1 })
  try {
    return await work(opened)
  } finally {
    await opened.close()
  }
}
const marker = (database = fixture.dataDir.database): Promise<unknown> =>
  withDatabase({ database }, async ({ db }) => [
    await readSetting(db, 'join-token-pin/marker'),
    await readSetting(db, 'epoch'),
  ])
const run = (args: readonly string[], answer: string | null = null): Promise<number> =>
  restoreDatabase(
    { file: args[0] ?? '', yes: args.includes('--yes') },
    { dataDir: fixture.dataDir, now: 0 },
    { out: (text) => void (fixture.said += text), ask: async () => answer },
  )
const rollbackCopies = (): string[] =>
  readdirSync(fixture.dataDir.root).filter((name) => name.startsWith('drover.db.before-restore-'))

/** Kills a process after it has written, which leaves its last writes in a -wal file. */
const killWriter = async (database: string): Promise<void> => {
  const script = `const raw = new (require('better-sqlite3'))(${JSON.stringify(database)})
    raw.pragma('wal_autocheckpoint = 0'); raw.exec("insert into setting (key, value) values ('epoch-seen', '1')"); console.log('written'); setInterval(() => 0, 1000)`
  const child = spawn(process.execPath, ['-e', script], {
    cwd: import.meta.dirname,
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  await once(child.stdout, 'data')
  child.kill('SIGKILL')
  await once(child, 'exit')
}

describe('restore', () => {
  it('restore installs the backup, but keeps the current epoch and a copy of the previous database', async () => {
    expect(await run([fixture.copy], 'y')).toBe(0)
    expect(fixture.said).toMatch(/complete backup[^]*has been restored[^]*Next, start the coordinator/)
    expect(await marker()).toEqual(['older', 5])
    expect(await marker(join(fixture.dataDir.root, rollbackCopies()[0] ?? ''))).toEqual(['newer', 5])
    expect(readdirSync(fixture.dataDir.root).filter((name) => name.includes('restoring'))).toEqual([])
  })

  it("restore moves a killed coordinator's WAL along with the previous database", async () => {
    await killWriter(fixture.dataDir.database)
    expect(readdirSync(fixture.dataDir.root)).toContain('drover.db-wal')
    expect(await run([fixture.copy, '--yes'])).toBe(0)
    expect(await marker()).toEqual(['older', 5])
    await withDatabase(fixture.dataDir, async ({ db }) =>
      expect(await readSetting(db, 'epoch-seen')).toBe(null),
    )
    const before = { database: join(fixture.dataDir.root, rollbackCopies()[0] ?? '') }
    await withDatabase(before, async ({ db }) => expect(await readSetting(db, 'epoch-seen')).toBe(1))
  })

  it('restore replaces a damaged database, keeps a copy of it and suggests running promote', async () => {
    writeFileSync(fixture.dataDir.database, 'no longer a database')
    expect(await run([fixture.copy, '--yes'])).toBe(0)
    expect(fixture.said).toContain('drover-coordinator promote')
    expect(await marker()).toEqual(['older', 2])
    expect(readFileSync(join(fixture.dataDir.root, rollbackCopies()[0] ?? ''), 'utf8')).toBe(
      'no longer a database',
    )
  })

  it('restores a database file that was copied together with its WAL', async () => {
    const database = fixture.dataDir.database
    const live = join(fixture.root, 'live.db')
    await killWriter(database)
    for (const end of ['', '-wal']) copyFileSync(database + end, live + end)
    expect(await run([live, '--yes'])).toBe(0)
    await withDatabase(fixture.dataDir, async ({ db }) => expect(await readSetting(db, 'epoch-seen')).toBe(1))
  })

  const edit = (sql: string): void => {
    const raw = new Database(fixture.copy)
    raw.exec(sql)
    raw.close()
  }
  const cut = (): void => writeFileSync(fixture.copy, readFileSync(fixture.copy).subarray(0, 20_000))
  it.each([
    ['a file that is no database', () => writeFileSync(fixture.copy, 'text'), "isn't a complete database"],
    ['a truncated backup', cut, 'Nothing was changed'],
    [
      'a database of something else',
      () => edit('drop table host'),
      "isn't a database of a Drover coordinator",
    ],
    ['one of a newer version', () => edit('pragma user_version = 999'), 'newer version of Drover'],
    ['one of another coordinator', () => edit("update secret set boxed = x'00'"), 'another coordinator'],
    ['a file that is not there', () => rmSync(fixture.copy), 'there is no file'],
  ])('restore refuses %s and changes nothing', async (_, damage, expected) => {
    damage()
    await expect(run([fixture.copy, '--yes'])).rejects.toThrow(expected)
    expect([await marker(), rollbackCopies()]).toEqual([['newer', 5], []])
    expect(readdirSync(fixture.dataDir.root).filter((name) => name.includes('restoring'))).toEqual([])
  })

  it('restore changes nothing unless the user confirms, and requires --yes without a terminal', async () => {
    expect(await run([fixture.copy], 'n')).toBe(1)
    expect(fixture.said).toContain('Nothing was changed')
    await expect(run([fixture.copy])).rejects.toThrow('--yes')
    expect([await marker(), rollbackCopies()]).toEqual([['newer', 5], []])
  })

  it('restore refuses while another process has the database open, and names that process', async () => {
    const script = `const raw = new (require('better-sqlite3'))(${JSON.stringify(fixture.dataDir.database)}); console.log('open'); setInterval(() => 0, 1000)`
    const child = spawn(process.execPath, ['-e', script], {
      cwd: import.meta.dirname,
      stdio: ['ignore', 'pipe', 'inherit'],
    })
    await once(child.stdout, 'data')
    await expect(run([fixture.copy, '--yes'])).rejects.toThrow(`process ${String(child.pid)} is using`)
    child.kill()
    await once(child, 'exit')
    expect(rollbackCopies()).toEqual([])
  })

  it('restore stops and restarts the systemd service, or prints the sudo command when not root', async () => {
    const tools = join(fixture.root, 'tools')
    const log = join(fixture.root, 'log')
    mkdirSync(tools)
    const shown = `LoadState=loaded\\nActiveState=active\\nEnvironment=NODE_ENV=production DROVER_HOME=${fixture.dataDir.root}\\n`
    const script = `#!/bin/sh\nif [ "$1" = show ]; then printf '${shown}'; else echo "$*" >>${log}; fi\n`
    writeFileSync(join(tools, 'systemctl'), script, { mode: 0o755 })
    vi.stubEnv('PATH', `${tools}:${process.env['PATH'] ?? ''}`)
    const ended = await run([fixture.copy, '--yes']).then(String, (error: unknown) =>
      String(error).replace(/^.*sudo drover-coordinator restore .*$/, 'needs root'),
    )
    vi.unstubAllEnvs()
    const calls = existsSync(log) ? readFileSync(log, 'utf8').trim().split('\n') : []
    const start = 'start drover-coordinator.service'
    const stop = 'stop drover-coordinator.service'
    expect([ended, calls]).toEqual(process.getuid?.() === 0 ? ['0', [stop, start]] : ['needs root', []])
  })
})

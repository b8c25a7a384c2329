import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { linkSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { startTestCoordinator } from '@drover/test/kit/coordinator/coordinator.ts'
import { callApi } from '@drover/test/kit/coordinator/call-api.ts'
import { isOnPostgres } from '@drover/test/kit/postgres/test-databases.ts'
import { sql } from 'kysely'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { runProgram, type ProgramEnvironment } from '../program.ts'
import { openSqlite } from '../../store/sqlite/open.ts'
import { runBackupCommand } from './backup.ts'

const root = mkdtempSync(join(tmpdir(), 'drover-backup-'))
const at = (name: string): string => join(root, name)
const run = async (
  args: readonly string[],
  serve: ProgramEnvironment['serve'] = async (_, unlock) => unlock(),
) => {
  const printed: string[] = []
  const print = (text: string): void => void printed.push(text)
  const code = await runProgram(args, {
    here: root,
    root,
    version: '0',
    serve,
    out: print,
    err: print,
    ask: async () => null,
    askSecret: async () => null,
    readInput: async () => new Uint8Array(),
  })
  return { code, text: printed.join('') }
}
beforeAll(async () => {
  await run(['init', '--advertise', 'https://127.0.0.1:8443'])
})
afterAll(() => rmSync(root, { recursive: true }))

describe('backup FILE', () => {
  it('backup refuses to overwrite the live database or its side files, even through links', async () => {
    const live = await openSqlite(at('drover.db'), { now: 0 })
    await sql`insert into setting (key, value) values ('only-in-the-wal', '1')`.execute(live.db)
    const wal = readFileSync(at('drover.db-wal'))
    symlinkSync('drover.db', at('symbolic'))
    symlinkSync('drover.db-journal', at('dangling'))
    symlinkSync('.', at('folder'))
    linkSync(at('drover.db'), at('hard'))
    const beside = ['', '-wal', '-shm', '-journal', '.lock'].map((end) => `drover.db${end}`)
    for (const name of [
      ...beside,
      'symbolic',
      'dangling',
      'hard',
      'folder/drover.db-wal',
      'keys/../drover.db',
    ])
      expect([name, await run(['backup', `${root}/${name}`])]).toMatchObject([
        name,
        { code: 1, text: expect.stringContaining('live database') as string },
      ])
    expect(readFileSync(at('drover.db-wal')).equals(wal)).toBe(true)
    await live.close()
  })

  it.each([
    ['keys/kek', "isn't a database backup"],
    ['keys', "isn't a database backup"],
    ['missing/b.db', "a folder that doesn't exist"],
  ])('refuses to write a database backup to %s', async (name, text) => {
    expect(await run(['backup', at(name)])).toMatchObject({
      code: 1,
      text: expect.stringContaining(text) as string,
    })
  })

  it('backup overwrites an earlier backup file and leaves no temporary file', async () => {
    const codes = [await run(['backup', at('backups/b.db')]), await run(['backup', at('backups/b.db')])]
    expect([codes.map(({ code }) => code), readdirSync(at('backups'))]).toEqual([[0, 0], ['b.db']])
  })
})

it('serve and restore refuse a data directory that another coordinator uses, until it is killed', async () => {
  await run(['backup', at('copy.db')])
  const script = `import { tryLock } from '../../store/sqlite/open-lock.ts'
    const unlock = tryLock(${JSON.stringify(at('drover.db'))}, {}); console.log('locked'); setInterval(() => unlock, 1000)`
  const first = spawn(process.execPath, ['--input-type=module', '-e', script], {
    cwd: import.meta.dirname,
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  await once(first.stdout, 'data')
  const refused = [await run(['serve']), await run(['restore', at('copy.db'), '--yes'])]
  first.kill('SIGKILL')
  await once(first, 'exit')
  const expected = {
    code: 1,
    text: expect.stringContaining(`another coordinator (process ${String(first.pid)})`) as string,
  }
  expect(refused).toEqual([expected, expected])
  expect(await run(['serve'])).toEqual({ code: 0, text: '' })
})

describe('on a full disk', () => {
  it.each(['SQLITE_FULL', 'ENOSPC'])(
    'backup explains %s, and names the folder of the backup',
    async (code) => {
      const backup = () => Promise.reject(Object.assign(new Error('full'), { code }))
      const open = async () => ({ backup, [Symbol.asyncDispose]: async () => undefined }) as never
      await expect(runBackupCommand('/mnt/usb/b.db', {} as never, open)).rejects.toThrow(
        "can't write /mnt/usb/b.db: its disk is full or read-only.\nChoose a file on another disk, or free some space: df -h /mnt/usb",
      )
    },
  )

  it('startup on a full disk fails with an explanation and a fix instead of a stack trace', async () => {
    const { code, text } = await run(['serve'], async (_, unlock) => {
      const { db, close } = await openSqlite(at('drover.db'), { now: 0 })
      await sql`pragma max_page_count = 1`.execute(db)
      try {
        await sql`insert into setting (key, value) values ('big', json_quote(hex(zeroblob(1000000))))`.execute(
          db,
        )
      } finally {
        await close()
        unlock()
      }
    })
    expect([code, text]).toEqual([
      1,
      expect.stringMatching(/^drover-coordinator: can't write to .* is full.*\n.*df -h .*\n$/),
    ])
  })

  it.skipIf(isOnPostgres())(
    "health is degraded as soon as the audit log can't be written, and ok again once it can",
    async () => {
      const coordinator = await startTestCoordinator()
      const { db } = coordinator.context
      const token = await coordinator.token('admin')
      const state = async () => [
        (await callApi(coordinator, 'POST /api/v1/access', { token, body: { role: 'viewer' } })).status,
        (await callApi(coordinator, 'GET /api/v1/health')).json['status'],
      ]
      await sql`create trigger grow before insert on audit begin replace into setting (key, value) values ('big', json_quote(hex(zeroblob(1000000)))); end`.execute(
        db,
      )
      await sql`pragma max_page_count = 1`.execute(db)
      const full = await state()
      await sql`pragma max_page_count = 1000000`.execute(db)
      expect([full, await state()]).toEqual([
        [503, 'degraded'],
        [201, 'ok'],
      ])
      await coordinator.remove()
    },
  )
})

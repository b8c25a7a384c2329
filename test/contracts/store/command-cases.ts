import { existsSync, globSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { runProgram } from '../../../packages/coordinator/src/app/program.ts'
import { createFollower } from '../../../packages/coordinator/src/failover/shared-files/follower.ts'
import { createPublisher } from '../../../packages/coordinator/src/failover/shared-files/publisher.ts'
import { openDatabase } from '../../../packages/coordinator/src/app/startup/open-database.ts'
import { readApiTokens } from '../../../packages/coordinator/src/store/auth/api-tokens.ts'
import { writeDatabaseUrl } from '../../../packages/coordinator/src/store/database-url.ts'
import { sharedTables } from '../../../packages/coordinator/src/store/postgres/shared-file-rows.ts'
import { incrementEpoch, readSetting } from '../../../packages/coordinator/src/store/settings.ts'
import { openSqlite } from '../../../packages/coordinator/src/store/sqlite/open.ts'
import { dataDirAt } from '../../../packages/coordinator/src/system/data-dir.ts'
import { startTestCoordinator } from '../../kit/coordinator/coordinator.ts'
import { createTestDatabase } from '../../kit/postgres/test-databases.ts'
import { RELEASED_VERSIONS, unpackReleaseFixture } from '../released/unpack.ts'

/** A data directory, and `drover-coordinator` for it, which returns its exit code and all that it printed. */
const newMachine = (folder = mkdtempSync(join(tmpdir(), 'drover-commands-'))) => {
  const root = join(folder, 'coordinator')
  mkdirSync(root, { recursive: true, mode: 0o700 })
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const run = async (...argv: string[]): Promise<string> => {
    const printed: string[] = []
    const out = (text: string): void => void printed.push(text)
    const terminal = {
      out,
      err: out,
      ask: async () => null,
      askSecret: async () => null,
      readInput: async () => new Uint8Array(),
    }
    const code = await runProgram(argv, {
      ...terminal,
      here: root,
      root,
      version: '0.8.0',
      serve: async () => undefined,
    })
    return `${String(code)} ${printed.join('')}`
  }
  return { root, dataDir: dataDirAt(root), run }
}

const INIT = ['init', '--advertise', 'https://127.0.0.1:8443']

export const testCommands = (): void => {
  it('commands work beside the active coordinator, and a restore only without it', async () => {
    const { root, dataDir, run } = newMachine()
    const file = join(root, 'by-hand.db')
    writeDatabaseUrl(dataDir, await createTestDatabase())
    expect(await run(...INIT)).toMatch(/^0 /)
    const active = await openDatabase(dataDir, { now: 1, lock: {} })
    onTestFinished(active.close)
    for (const argv of [
      ['backup', file],
      ['recover'],
      ['promote'],
      ['rotate', 'tls'],
      ['export', join(root, 'out')],
    ])
      expect(await run(...argv)).toMatch(/^0 /)
    expect(await readApiTokens(active.db)).toHaveLength(2)
    expect(await incrementEpoch(active.db)).toBe(1)
    expect(await run('restore', file, '--yes')).toMatch(/^1 .*another coordinator is using PostgreSQL/)

    await active.close()
    await expect.poll(() => run('restore', file, '--yes')).toMatch(/^0 [^]*has been restored/)
    const { db, close } = await openDatabase(dataDir, { now: 2 })
    onTestFinished(close)
    expect(await readApiTokens(db)).toHaveLength(1)
    expect([await readSetting(db, 'epoch'), await readSetting(db, 'is-backup')]).toEqual([1, true])
    const kept = await openSqlite(globSync(`${dataDir.database}.before-restore-*`).join(), { now: 3 })
    onTestFinished(kept.close)
    expect(await readApiTokens(kept.db)).toHaveLength(2)
    expect(existsSync(dataDir.database)).toBe(false)
  })

  it("an installation with data doesn't start over on an empty PostgreSQL database", async () => {
    const { dataDir, run } = newMachine()
    await run(...INIT)
    writeDatabaseUrl(dataDir, await createTestDatabase())
    expect(await run('recover')).toMatch(/^1 .*its PostgreSQL database is empty/)
  })
}

const backupFilesOf = (root: string): string[] => globSync('snapshots/*/*', { cwd: root }).toSorted()

export const testSharing = (): void => {
  it.each(RELEASED_VERSIONS)(
    'migrate moves the data of release %s, and a standby gets its backups',
    async (version) => {
      const { root, run } = newMachine(unpackReleaseFixture(version, 'coordinator-home.tar.gz'))
      writeFileSync(join(root, 'url'), await createTestDatabase())
      expect(await run('migrate', '--database-url-file', join(root, 'url'))).toMatch(
        /^0 [^]*now uses PostgreSQL/,
      )
      const { context, plan, lines, stop } = await startTestCoordinator({ root })
      onTestFinished(stop)
      await plan()
      expect(lines.filter(({ level }) => level === 'error')).toEqual([])
      expect([context.state.clusters.has('home'), context.state.backups.size > 0]).toEqual([true, true])
      const standby = newMachine()
      await createFollower(context.db, standby.root).catchUp(new AbortController().signal)
      expect(backupFilesOf(standby.root)).toEqual(backupFilesOf(root))
    },
  )

  it("a manifest isn't published without its archive", async () => {
    const { root, dataDir } = newMachine()
    writeDatabaseUrl(dataDir, await createTestDatabase())
    const { db, close } = await openDatabase(dataDir, { now: 1 })
    onTestFinished(close)
    mkdirSync(join(root, 'snapshots/home'), { recursive: true })
    writeFileSync(join(root, 'snapshots/home/a.manifest'), 'a')
    await createPublisher(db, root, []).publishAll(new AbortController().signal)
    expect(await sharedTables(db).selectFrom('shared_file').select('path').execute()).toEqual([])
  })

  it("a standby that can't copy a backup's archive leaves out its manifest", async () => {
    const { root, dataDir } = newMachine()
    const standby = newMachine()
    writeDatabaseUrl(dataDir, await createTestDatabase())
    const { db, close } = await openDatabase(dataDir, { now: 1 })
    onTestFinished(close)
    const files = ['a.manifest', 'a.tar.age', 'b.manifest', 'b.tar.age'].map(
      (name) => `snapshots/home/${name}`,
    )
    mkdirSync(join(root, 'snapshots/home'), { recursive: true })
    for (const file of files) writeFileSync(join(root, file), file)
    await createPublisher(db, root, []).publish(files.map((file) => join(root, file)))
    await sharedTables(db)
      .updateTable('shared_file')
      .set({ sha256: '' })
      .where('path', 'like', '%/a.tar.age')
      .execute()
    await createFollower(db, standby.root).catchUp(new AbortController().signal)
    expect(backupFilesOf(standby.root)).toEqual(files.slice(2))
  })
}

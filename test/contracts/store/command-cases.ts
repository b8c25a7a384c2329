import { existsSync, globSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { runProgram } from '../../../packages/coordinator/src/program.ts'
import { openDatabase } from '../../../packages/coordinator/src/startup/open-database.ts'
import { readApiTokens } from '../../../packages/coordinator/src/store/api-tokens.ts'
import { writeDatabaseUrl } from '../../../packages/coordinator/src/store/database-url.ts'
import {
  incrementEpoch,
  IS_BACKUP_SETTING,
  readSetting,
} from '../../../packages/coordinator/src/store/settings.ts'
import { openSqlite } from '../../../packages/coordinator/src/store/sqlite/open.ts'
import { dataDirAt } from '../../../packages/coordinator/src/system/data-dir.ts'
import { createTestDatabase } from '../../kit/postgres/test-databases.ts'

/** A data directory, and `drover-coordinator` for it, which returns its exit code and all that it printed. */
const newMachine = () => {
  const root = mkdtempSync(join(tmpdir(), 'drover-commands-'))
  onTestFinished(() => rmSync(root, { recursive: true }))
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
    expect([await readSetting(db, 'epoch'), await readSetting(db, IS_BACKUP_SETTING)]).toEqual([1, true])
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

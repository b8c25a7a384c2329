import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pino } from 'pino'
import { afterEach, expect, it, vi } from 'vitest'
import { createContext } from './create-context.ts'
import { dataDirAt, initDataDir } from '../../system/data-dir.ts'

afterEach(() => void vi.useRealTimers())

it("starts the reconciler's timer only after the state is loaded, so a failed startup leaks no timer", async () => {
  const root = mkdtempSync(join(tmpdir(), 'drover-context-'))
  const dataDir = dataDirAt(root)
  await initDataDir(dataDir, {
    version: 1,
    listen: { host: '127.0.0.1', port: 8443 },
    advertise: ['https://10.0.0.1:8443'],
  })
  const seen: number[] = []
  const onCommit = (): void => {
    seen.push(vi.getTimerCount())
    throw new Error('the disk is full')
  }
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] })
  await expect(
    createContext({
      dataDir,
      assetsFolder: join(root, 'assets'),
      version: '0.1.0',
      log: pino({ level: 'silent' }),
      onCommit,
    }),
  ).rejects.toThrow('the disk is full')
  expect([...seen, vi.getTimerCount()]).toEqual([0, 0])
  rmSync(root, { recursive: true })
})

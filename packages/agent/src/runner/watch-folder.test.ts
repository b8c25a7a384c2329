import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { watchFolder } from './watch-folder.ts'

const HOUR_MS = 3_600_000

it("a write ends the wait, also one from before it, and a folder that can't be watched is polled", async () => {
  const folder = mkdtempSync(join(tmpdir(), 'drover-watch-'))
  const writes = watchFolder(folder)
  const unwatched = watchFolder(join(folder, 'missing'))
  onTestFinished(() => {
    writes.close()
    rmSync(folder, { recursive: true })
  })
  writeFileSync(join(folder, 'file'), '')
  await expect(unwatched.next(HOUR_MS)).resolves.toBeUndefined()
  await expect(writes.next(HOUR_MS)).resolves.toBeUndefined()
})

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { runCommand } from './command.ts'

const STORIES = `
describe('first lab', () => {
  afterAll(() => console.log('ran: clean-up'))
  describe('chapter', () => {
    it('passes', () => console.log('ran: before'))
    it('fails', () => expect(1).toBe(2))
    it('follows', () => console.log('ran: same chapter'))
  })
  describe('next chapter', () => {
    beforeAll(() => console.log('ran: next set-up'))
    it('follows', () => console.log('ran: next chapter'))
  })
})
describe('second lab', () => it('passes', () => console.log('ran: second lab')))`

it('after a lab test fails, the rest of its suite is skipped, but cleanup and the next suite run', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'drover-skip-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const test = {
    globals: true,
    setupFiles: [join(import.meta.dirname, 'skip-after-failure.ts')],
    experimental: { viteModuleRunner: false, nodeLoader: false },
  }
  writeFileSync(join(folder, 'vitest.config.mjs'), `export default ${JSON.stringify({ test })}`)
  writeFileSync(join(folder, 'stories.test.mjs'), STORIES)
  const { code, stdout } = await runCommand(['vitest', 'run'], { cwd: folder, env: { NO_COLOR: '1' } })
  expect(stdout.match(/^ran: .*/gm)).toEqual(['ran: before', 'ran: clean-up', 'ran: second lab'])
  expect([code, stdout]).toEqual([1, expect.stringContaining('1 failed | 2 passed')])
})

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { absolutePath } from '../path.ts'
import { createRealLogSources } from './log-sources.ts'
import { createRealHost } from './real-host.ts'

const sources = createRealLogSources(createRealHost())
const fixture = { root: '' }
beforeEach(() => {
  fixture.root = mkdtempSync(join(tmpdir(), 'drover-logs-'))
})
afterEach(() => rmSync(fixture.root, { recursive: true }))

describe("streaming a program's output", () => {
  it("a program's output is passed to a callback line by line until the callback returns false", async () => {
    const lines: string[] = []
    const take = (line: string): boolean => lines.push(line) < 2
    // `systemctl --help` prints many lines and needs neither systemd nor a journal.
    expect(await sources.lines('systemctl', ['--help', '--no-pager'], take)).toEqual({
      end: 'enough',
      stderr: '',
    })
    expect([lines.length, lines[0]]).toEqual([2, expect.stringContaining('systemctl')])
  })

  it("streaming a failing program's output reads to the end and returns its stderr", async () => {
    const read = await sources.lines('systemctl', ['--no-such-flag'], () => true)
    expect(read).toEqual({ end: 'complete', stderr: expect.stringContaining('no-such-flag') as string })
  })
})

describe('reading the tail of a file', () => {
  it('the tail of a log file starts at a line boundary', async () => {
    const file = absolutePath(join(fixture.root, 'log'))
    expect(await sources.tail(file, 100)).toBeNull()
    writeFileSync(file, 'one\ntwo\nthree\n')
    expect(await sources.tail(file, 100)).toEqual({ text: 'one\ntwo\nthree\n', isComplete: true })
    expect(await sources.tail(file, 8)).toEqual({ text: 'three\n', isComplete: false })
  })
})

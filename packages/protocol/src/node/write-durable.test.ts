import { execFileSync } from 'node:child_process'
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import process from 'node:process'
import { expect, it } from 'vitest'

const MODULE = new URL('write-durable.ts', import.meta.url).href

/**
 * Writes 2,000 characters in a process limited to 512-byte files. As on a filling disk, the first write is
 * short and signals that only by its byte count.
 */
const writeWithSizeLimit = (path: string): void => {
  const program = `import { writeFileDurably } from ${JSON.stringify(MODULE)}; writeFileDurably(${JSON.stringify(path)}, 'x'.repeat(2000), 0o600)`
  execFileSync(
    '/bin/sh',
    [
      '-c',
      'trap \'\' XFSZ; ulimit -f 1; exec "$@"',
      'sh',
      process.execPath,
      '--input-type=module',
      '-e',
      program,
    ],
    { stdio: 'pipe' },
  )
}

it('a write that runs out of space keeps the old file and leaves no temporary file', () => {
  const folder = mkdtempSync(join(tmpdir(), 'drover-durable-'))
  try {
    writeFileSync(join(folder, 'record.json'), 'the record')
    expect(() => writeWithSizeLimit(join(folder, 'record.json'))).toThrow('EFBIG')
    expect(readFileSync(join(folder, 'record.json'), 'utf8')).toBe('the record')
    expect(readdirSync(folder)).toEqual(['record.json'])
  } finally {
    rmSync(folder, { recursive: true })
  }
})

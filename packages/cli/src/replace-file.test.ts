import { spawnSync } from 'node:child_process'
import {
  lstatSync,
  mkdtempDisposableSync,
  readdirSync,
  readFileSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { rewriteFile } from './replace-file.ts'

it('keeps the mode of a file, and a link to it', () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'rewrite-'))
  const file = join(folder.path, 'real.yaml')
  const link = join(folder.path, 'home.yaml')
  writeFileSync(file, 'old', { mode: 0o640 })
  symlinkSync('real.yaml', link)
  rewriteFile(link, 'new')
  expect(readFileSync(file, 'utf8')).toBe('new')
  expect(statSync(file).mode & 0o777).toBe(0o640)
  expect(lstatSync(link).isSymbolicLink()).toBe(true)
})

it("leaves the old text if the new one doesn't fit", () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'rewrite-'))
  const file = join(folder.path, 'home.yaml')
  writeFileSync(file, 'old')
  const code = `import(process.argv[1]).then((one) => one.rewriteFile(process.argv[2], 'x'.repeat(9000)))`
  const argv = [process.execPath, '-e', code, import.meta.resolve('./replace-file.ts'), file]
  const { stderr } = spawnSync('sh', ['-c', 'ulimit -f 1; exec "$@"', 'sh', ...argv], { encoding: 'utf8' })
  expect(stderr).toContain('EFBIG')
  expect(readFileSync(file, 'utf8')).toBe('old')
  expect(readdirSync(folder.path)).toEqual(['home.yaml'])
})

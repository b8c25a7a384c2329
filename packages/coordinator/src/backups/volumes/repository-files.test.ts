import { mkdirSync, mkdtempDisposableSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { listFiles, listNames } from './repository-files.ts'

it('lists names without examining each file, so it also names a link that leads nowhere', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'drover-repository-'))
  const repository = { folder: folder.path }
  const file = `snapshots/${'a'.repeat(64)}`
  mkdirSync(join(folder.path, 'snapshots'))
  symlinkSync('missing', join(folder.path, file))
  expect(await listNames(repository, 'snapshots')).toEqual(new Set([file]))
  expect(await listFiles(repository, ['snapshots'])).toEqual({})
})

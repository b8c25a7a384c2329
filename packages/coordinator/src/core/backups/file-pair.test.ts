import { expect, it } from 'vitest'
import { archivePathOf, filePairAt, inSafeOrder, lacksArchive, manifestPathOf } from './file-pair.ts'

const [archive, manifest] = filePairAt('home/a')

it('each file of a backup names the other, and the archive is written first', () => {
  expect([archive, manifest]).toEqual(['home/a.tar.age', 'home/a.manifest'])
  expect([archivePathOf(manifest), manifestPathOf(archive)]).toEqual([archive, manifest])
  expect(inSafeOrder([manifest, 'home.owner', archive], () => false)).toEqual([
    'home.owner',
    archive,
    manifest,
  ])
})

it('only a manifest waits for another file, and only for its own archive', () => {
  const present = new Map([[archive, null]])
  const waiting = [manifest, 'home/b.manifest', 'home/b.tar.age'].filter((path) =>
    lacksArchive(path, present),
  )
  expect(waiting).toEqual(['home/b.manifest'])
})

it('a manifest is deleted before its archive, and deletions free space for what is written', () => {
  expect(inSafeOrder(['home/b.tar.age', archive, manifest], (path) => path.startsWith('home/a'))).toEqual([
    manifest,
    archive,
    'home/b.tar.age',
  ])
})

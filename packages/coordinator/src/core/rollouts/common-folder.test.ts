import { expect, it } from 'vitest'
import { commonFolderOf } from './common-folder.ts'

it.each([
  [['a.yaml', 'eu/b.yaml'], '.'],
  [['sites/eu/a.yaml', 'sites/europe/b.yaml'], 'sites'],
  [['/srv/sites/eu/a.yaml', '/srv/sites/b.yaml'], '/srv/sites'],
  [['../sites/a.yaml'], '../sites'],
])('the common folder of %j is %s', (files, folder) => {
  expect(commonFolderOf(files)).toBe(folder)
})

import { expect, it } from 'vitest'
import { classifyBackupLine, resticErrorOf } from './restic-output.ts'

const classify = (message: string, item = '/volume/a') =>
  classifyBackupLine(JSON.stringify({ message_type: 'error', error: { message }, during: 'archival', item }))

it.each([
  'open /volume/a: no such file or directory',
  'open /volume/a: too many levels of symbolic links',
  'open /volume/a: no such device or address',
  'lstat /volume/a: not a directory',
  'openfile for readdirnames failed: open /volume/a: no such file or directory',
  'readdirnames /volume/a failed: readdirent /volume/a: no such file or directory',
  'incomplete metadata for /volume/a: xattr.list /volume/a: no such file or directory',
  'file "/volume/a" changed type, refusing to archive',
  'directory "/volume/a" changed type, refusing to archive',
  'parts of /volume/a not found in the repository index; storing the file again',
])('the error "%s" leaves a backup complete', (message) => expect(classify(message)).toBe('harmless'))

it.each([
  'failed to save /volume/a: read /volume/a: input/output error',
  'open /volume/a: permission denied',
  'lstat /volume/a: structure needs cleaning',
  'incomplete metadata for /volume/a: readlink /volume/a: no such file or directory',
  '/volume/a: tree 1f could not be loaded; the repository could be damaged: open /cache/1f: no such file or directory',
])('the error "%s" fails a backup', (message) => expect(classify(message)).toBe('error'))

it("the volume's own folder must not vanish", () =>
  expect(classify('readdirent /volume: no such file or directory', '/volume')).toBe('error'))

it("a file's name can't disguise an error", () => {
  const item = '/volume/a: open ITEM: no such file or directory'
  expect(classify(`read ${item}: input/output error`, item)).toBe('error')
})

it('a broken error line is an error, and other output is none', () => {
  expect(classifyBackupLine('{"message_type":"error","error":{"mess')).toBe('error')
  expect(classifyBackupLine('Save(<data/1f>) returned error, retrying after 1s')).toBe('other')
})

it("a restore that can't set owners names the NFS option that allows it", () => {
  const error = { message: 'lchown /volume/volume: operation not permitted' }
  const stderr = `${JSON.stringify({ message_type: 'error', error, item: '/volume' })}\nFatal: There were 1 errors\n`
  expect(resticErrorOf(stderr).message).toContain('export it with no_root_squash')
})

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { readNpmComponent } from './components.ts'
import { formatNotices } from './notices.ts'

const folder = mkdtempSync(join(tmpdir(), 'drover-components-'))
afterAll(() => rmSync(folder, { recursive: true }))

const read = (manifest: object, files: Readonly<Record<string, string>> = { LICENSE: 'The text' }) => {
  const installed = mkdtempSync(join(folder, 'package-'))
  writeFileSync(
    join(installed, 'package.json'),
    JSON.stringify({ name: '@a/b', version: '1.0.0', ...manifest }),
  )
  for (const [name, text] of Object.entries(files)) writeFileSync(join(installed, name), text)
  return readNpmComponent(installed)
}

test("a package's notice has its licence file and its NOTICE file", () => {
  expect(read({ license: 'Apache-2.0' }, { NOTICE: 'Two', 'LICENSE.md': 'One\n', 'index.js': '' })).toEqual({
    name: '@a/b',
    version: '1.0.0',
    license: 'Apache-2.0',
    purl: 'pkg:npm/%40a/b@1.0.0',
    notice: 'One\n\nTwo',
  })
})

test.each([undefined, 'UNLICENSED', 'GPL-3.0-only', '(MIT AND GPL-3.0-only)', { type: 'MIT' }])(
  'a bundled package with the licence %j fails the build',
  (license) =>
    expect(() => read({ license })).toThrow(/@a\/b@1.0.0 is bundled, but its licence .* isn't known/),
)

test('a choice of licences needs only one known licence', () => {
  expect(read({ license: '(GPL-3.0-only OR MIT)' }).notice).toBe('The text')
})

test('a package without a licence file fails the build, unless it is under MIT and names its author', () => {
  expect(() => read({ license: 'ISC', author: 'Its authors' }, {})).toThrow('no licence file')
  expect(() => read({ license: 'MIT' }, {})).toThrow('no licence file')
  expect(read({ license: 'MIT', author: { name: 'Its authors' } }, {}).notice).toMatch(
    /^Copyright \(c\) Its authors\n\nPermission is hereby granted/,
  )
})

test('packages with the same notice share one copy of it', () => {
  expect(formatNotices(['a', 'b'].map((name) => read({ name, license: 'ISC' })))).toMatch(
    /=\na 1.0.0 \(ISC\)\nb 1.0.0 \(ISC\)\n=+\n\nThe text\n$/,
  )
})

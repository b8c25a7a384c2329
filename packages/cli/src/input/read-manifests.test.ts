import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { MAX_MANIFEST_CHARS } from '@drover/protocol'
import { parseSpec } from '@drover/protocol/spec'
import { afterAll, expect, it } from 'vitest'
import { parseDocument } from 'yaml'
import { k3sVersionInSpec } from '../bundle/offline-spec.ts'
import { inlineFiles, readManifestFiles } from './read-manifests.ts'

const folder = mkdtempSync(join(tmpdir(), 'drover-files-'))
afterAll(() => rmSync(folder, { recursive: true }))

const read = (sizes: Readonly<Record<string, number>>): Readonly<Record<string, string>> => {
  for (const [name, size] of Object.entries(sizes)) writeFileSync(join(folder, name), '#'.repeat(size))
  return readManifestFiles(
    JSON.stringify({ addons: Object.keys(sizes).map((manifest) => ({ manifest })) }),
    folder,
  )
}

it('a manifest of 512 KiB is read, and a larger one gives an error with its name and the limit', () => {
  expect(read({ 'a.yaml': MAX_MANIFEST_CHARS })['a.yaml']).toHaveLength(MAX_MANIFEST_CHARS)
  expect(() => read({ 'a.yaml': MAX_MANIFEST_CHARS + 1 })).toThrow('a.yaml (513 KiB) is larger than 512 KiB')
  expect(() => read({ 'a.yaml': 4 * MAX_MANIFEST_CHARS })).toThrow('a.yaml (2048 KiB) is larger than 512 KiB')
})

it('manifests that exceed 1 MiB together give an error that names them', () => {
  expect(() => read({ 'a.yaml': MAX_MANIFEST_CHARS, 'b.yaml': MAX_MANIFEST_CHARS })).toThrow(
    'the spec and its manifests (a.yaml, b.yaml) are larger than 1 MiB together',
  )
})

it("readManifestFiles refuses a manifest path that isn't a file", () => {
  mkdirSync(join(folder, 'folder.yaml'))
  expect(() => readManifestFiles('addons: [{ manifest: folder.yaml }]', folder)).toThrow("isn't a file")
})

it('k3sVersionInSpec refuses a spec with a duplicate YAML key', () => {
  expect(() => k3sVersionInSpec('k3s: { version: a, version: b }')).toThrow('the key version is used twice')
})

it('the file that from names is read whatever its name ends with, and a missing one is an error', () => {
  writeFileSync(join(folder, 'ca.crt'), 'text')
  expect(readManifestFiles('files: [{ from: ca.crt }]', folder)).toEqual({ 'ca.crt': 'text' })
  expect(() => readManifestFiles('files: [{ from: gone.crt }]', folder)).toThrow(
    "can't read gone.crt, which the spec names under files",
  )
})

it.each(['a: 1\n', ' a\r\n\tb', '', '\n\n', 'true', 'a: "“b”" \n'])(
  'inlining the file %j gives the same spec as sending it',
  (content) => {
    const head = 'cluster: home\nk3s: { version: v1.36.2+k3s1 }\nservers: { count: 1 }\nfiles:\n'
    const text = `${head}  - { path: /etc/rancher/k3s/a, from: a }\n  - path: /etc/rancher/k3s/b\n    from: a\n`
    const document = parseDocument(text)
    inlineFiles(document, { a: content })
    expect(parseSpec(document.toString({ lineWidth: 0 })).spec?.files).toMatchObject([
      { content },
      { content },
    ])
  },
)

it("a chart's values and CA are read from files, and give the same spec once they are inlined", () => {
  const pem = '-----BEGIN CERTIFICATE-----\nY2VydA==\n-----END CERTIFICATE-----\n'
  writeFileSync(join(folder, 'values.yaml'), 'a: off\n')
  writeFileSync(join(folder, 'ca.pem'), pem)
  const text = `cluster: a\nk3s: { version: v1.36.2+k3s1 }\nservers: { names: [a] }\naddons:\n  - name: metallb\n    values: values.yaml\n    ca: ca.pem\n`
  const files = readManifestFiles(text, folder)
  const document = parseDocument(text)
  inlineFiles(document, files)
  const addons = [{ name: 'metallb', values: { a: false }, ca: pem }]
  expect(parseSpec(text, null, files).spec?.addons).toEqual(addons)
  expect(parseSpec(document.toString()).spec?.addons).toEqual(addons)
})

it("from can't leave the spec's folder, except within the Git repository that the spec is in", () => {
  const specs = join(folder, 'repository/specs')
  mkdirSync(specs, { recursive: true })
  for (const name of ['private', 'repository/common']) writeFileSync(join(folder, name), 'text')
  symlinkSync('../../private', join(specs, 'link'))
  const readFrom = (name: string) => () => readManifestFiles(`files: [{ from: ${name} }]`, specs)
  expect(readFrom('../common')).toThrow("is outside the spec's folder")
  mkdirSync(join(folder, 'repository/.git'))
  expect(readFrom('../common')()).toEqual({ '../common': 'text' })
  for (const name of ['../../private', join(folder, 'private'), 'link'])
    expect(readFrom(name)).toThrow("is outside the spec's Git repository")
})

const readBytes = (hex: string): string | undefined => {
  writeFileSync(join(folder, 'data.bin'), Buffer.from(hex, 'hex'))
  return readManifestFiles('files: [{ from: data.bin }]', folder)['data.bin']
}

it('under files, UTF-8 text is read, and UTF-16 and a binary key are refused', () => {
  expect(readBytes('c3a40a')).toBe('ä\n')
  for (const hex of ['fffee4000a00', '9f86d081884c7d659a2feaa0c55ad015'])
    expect(() => readBytes(hex)).toThrow("data.bin, which the spec names under files, isn't UTF-8 text")
})

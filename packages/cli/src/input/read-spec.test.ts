import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createFakeIo } from '@drover/test/kit/cli/fake-io.ts'
import { afterAll, describe, expect, it } from 'vitest'
import { readManifestFiles } from './read-manifests.ts'
import { readSpec } from './read-spec.ts'

const folder = mkdtempSync(join(tmpdir(), 'drover-spec-'))
const file = join(folder, 'home.yaml')
afterAll(() => rmSync(folder, { recursive: true }))

describe('readSpec', () => {
  it.each([
    ['a byte order mark', Buffer.from('\uFEFFcluster: home\r\n')],
    ['curly quotes and spaces that do not break', Buffer.from('cluster:\u00A0“home”\n')],
    ['an error further down', Buffer.from('cluster: home\nk3s: {}\nk3s: {}\n')],
  ])('readSpec finds the cluster name in a file with %s', async (_what, bytes) => {
    writeFileSync(file, bytes)
    expect((await readSpec(createFakeIo(), file)).cluster).toBe('home')
  })

  it('readSpec refuses nested brackets before any command parses them', async () => {
    writeFileSync(file, `cluster: home\nk3s: ${'['.repeat(100_000)}${']'.repeat(100_000)}\n`)
    await expect(readSpec(createFakeIo(), file)).rejects.toMatchObject({
      exitCode: 1,
      message: 'the spec has more than 4000 lines and values',
    })
  })

  it("readSpec refuses a file with a byte that isn't UTF-8 as a usage error, and names it", async () => {
    writeFileSync(file, Buffer.concat([Buffer.from('cluster: home # Zürich'), Buffer.of(0x92)]))
    await expect(readSpec(createFakeIo(), file)).rejects.toMatchObject({
      exitCode: 2,
      message: `${file} isn't UTF-8 text: save it as UTF-8`,
    })
  })

  it('readSpec reads a spec from a pipe under /dev/fd', () => {
    const script = `import { readSpec } from ${JSON.stringify(new URL('./read-spec.ts', import.meta.url))}
console.log((await readSpec({}, '/dev/fd/0')).cluster)`
    const line = `echo 'cluster: home' | "$0" --input-type=module -e "$1"`
    expect(execFileSync('sh', ['-c', line, process.execPath, script], { encoding: 'utf8' })).toBe('home\n')
  })

  it('readSpec accepts a spec of 262,144 characters and rejects a longer one', async () => {
    writeFileSync(file, `cluster: home\n#${'é'.repeat(262_144 - 15)}`)
    expect((await readSpec(createFakeIo(), file)).text).toHaveLength(262_144)
    writeFileSync(file, `cluster: home\n#${'a'.repeat(262_144 - 14)}`)
    await expect(readSpec(createFakeIo(), file)).rejects.toThrow('a spec can have 256 KiB at most')
  })
})

describe('readManifestFiles', () => {
  it('readManifestFiles reads the manifest files that a spec refers to', () => {
    writeFileSync(join(folder, 'apps.yaml'), 'kind: Pod\n')
    const spec =
      'addons: [metallb, { name: apps, manifest: apps.yaml }, { name: b, manifest: "kind: Pod" }]\n'
    expect(readManifestFiles(spec, folder)).toEqual({ 'apps.yaml': 'kind: Pod\n' })
    expect(readManifestFiles('addons: none\n', folder)).toEqual({})
    expect(() => readManifestFiles(spec.replace('apps.yaml', 'b.yaml'), folder)).toThrow(
      "can't read b.yaml, which the spec names as a manifest: no such file or directory",
    )
  })
})

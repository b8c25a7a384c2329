import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { runCliCommand } from '@drover/test/kit/cli/run-command.ts'

const specOf = (cluster: string, host = `${cluster}-1`): string =>
  `cluster: ${cluster}\nk3s: { version: v1.36.2+k3s1 }\nservers:\n  names: [${host}]\n`

const MANIFEST = 'apiVersion: v1\nkind: ConfigMap\nmetadata: { name: a }\n'

const folderWith = (files: Readonly<Record<string, string>>): string => {
  const folder = mkdtempSync(join(tmpdir(), 'drover-specs-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true })
    writeFileSync(join(folder, name), text)
  }
  return folder
}

const run = async (command: string, folder: string, ...flags: readonly string[]) => {
  const { code, said, sent } = await runCliCommand([command, '-f', folder, ...flags])
  return { code, sent, text: `${said.out}${said.err}`.replaceAll(`${folder}/`, '') }
}

it('manifests, hidden files and the files that specs name are not specs', async () => {
  const folder = folderWith({
    'a.yaml': `${specOf('a')}files: [{ path: /etc/rancher/k3s/settings.yaml, from: shared/settings.yaml }]\n`,
    'site/b.yml': `\uFEFF${specOf('b').replaceAll('\n', '\r\n')}`,
    'shared/settings.yaml': 'cluster: { name: a }\n',
    'shared/app.yaml': `${MANIFEST}---\n${MANIFEST}`,
    'values.yaml': 'replicas: 2\n',
    '.old/a.yaml': specOf('a'),
    'package.json': '{}',
  })
  symlinkSync(folder, join(folder, 'loop'))
  const { code, text } = await run('validate', folder)
  expect([code, text.split('\n').filter((line) => /valid$|^Ignored|error/.test(line))]).toEqual([
    0,
    [
      'a.yaml: the spec of cluster a is valid',
      'site/b.yml: the spec of cluster b is valid',
      "Ignored, because they aren't specs: values.yaml",
    ],
  ])
})

it("a JSON spec with a comment is an error, and isn't ignored like other JSON", async () => {
  const folder = folderWith({
    'a.yaml': specOf('a'),
    'b.json': '// Berlin\n{\n  "cluster": "b",\n  "servers": { "count": 1 }\n}\n',
    'dashboard.json': '{ "labels": { "cluster": "b" } }',
  })
  const { code, text } = await run('validate', folder)
  expect([code, text.includes('b.json'), text.includes('dashboard.json')]).toEqual([1, true, false])
})

it.each(['validate', 'plan', 'apply'])(
  '%s reports all bad files at once, and sends nothing',
  async (command) => {
    const folder = folderWith({
      'a.yaml': specOf('a'),
      'b.yaml': `# a copy\n${specOf('a')}`,
      'c.yaml': specOf('c', 'a-1'),
      'd.yaml': `${specOf('d')}agnets: {}\n`,
      'e.yaml': 'cluster: e\n  k3s: [\n',
      'f.yaml': '',
    })
    const { code, sent, text } = await run(command, folder)
    expect([code, sent]).toEqual([1, []])
    expect(text).toContain('b.yaml:2:10: error: cluster: a.yaml:1 is a spec of cluster a too')
    expect(text).toContain('c.yaml:4:11: error: servers.names: a.yaml:4 names the host a-1 too')
    expect(text).toMatch(/d.yaml:5:\d+: error: agnets: .*did you mean agents/)
    expect(text).toMatch(/e.yaml:\d+:\d+: error/)
    expect(text).toContain('f.yaml: error: f.yaml is empty')
    expect(text).toContain('in 5 of 6 specs')
  },
)

it.each([
  ['', [], 'there are no specs in the folder'],
  ['', ['--wave-size', '0'], 'a share such as 25%'],
  ['', ['--wave-wait', '10'], 'such as 30s, 10m or 2h'],
  ['', ['--canary', 'A B'], 'cluster names with commas'],
  ['app.yaml', ['--canary', '2'], 'need a folder of specs'],
])('apply -f FOLDER/%s %j is a usage error', async (file, flags, message) => {
  const { code, text } = await run('apply', join(folderWith({ 'app.yaml': MANIFEST }), file), ...flags)
  expect([code, text]).toEqual([2, expect.stringContaining(message)])
})

it('a link to another folder is named as ignored', async () => {
  const folder = folderWith({ 'a.yaml': specOf('a') })
  symlinkSync(folderWith({ 'b.yaml': specOf('b') }), join(folder, 'west'))
  expect((await run('validate', folder)).text).toContain(
    'Ignored, because it is a link to another folder: west',
  )
})

it('a file that is too costly to parse is a spec only if it has the keys of one', async () => {
  const brackets = `${'['.repeat(50_000)}${']'.repeat(50_000)}`
  const files = {
    'a.yaml': `cluster: ${brackets}`,
    'b.json': `{"k3s":${brackets}}`,
    'c.yaml': `c: [${brackets}`,
  }
  const { text } = await run('validate', folderWith(files))
  expect(text.split('\n').filter((line) => /^Ignored|: error/.test(line))).toEqual([
    'a.yaml: error: the spec has more than 4000 lines and values',
    'b.json: error: the spec has more than 4000 lines and values',
    "Ignored, because they aren't specs: c.yaml",
  ])
})

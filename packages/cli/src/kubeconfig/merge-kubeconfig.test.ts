import { randomUUID } from 'node:crypto'
import {
  chmodSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { parse } from 'yaml'
import { mergeKubeconfig } from './merge-kubeconfig.ts'
import { saveKubeconfig } from './save-kubeconfig.ts'

const kubeconfig = ({ name = 'home', ca = 'ours', server = 'https://10.0.0.11:6443', key = 'new' } = {}) =>
  `apiVersion: v1
kind: Config
clusters:
- name: ${name}
  cluster:
    certificate-authority-data: ${btoa(ca)}
    server: ${server}
users:
- name: ${name}
  user:
    client-key-data: ${key}
contexts:
- name: ${name}
  context:
    cluster: ${name}
    user: ${name}
current-context: ${name}
`
const WORK = kubeconfig({ name: 'work', ca: 'theirs', server: 'https://work:6443', key: '007 # from IT' })

const folder = join(tmpdir(), `kubeconfig-${randomUUID()}`)
const path = join(folder, 'config')
beforeEach(() => mkdirSync(folder))
afterEach(() => {
  vi.unstubAllEnvs()
  rmSync(folder, { recursive: true })
})

const read = (file = path): string => readFileSync(file, 'utf8')
const names = (file = path): string[] =>
  (parse(read(file)) as { contexts: { name: string }[] }).contexts.map(({ name }) => name)

describe('mergeKubeconfig', () => {
  it('creates ~/.kube/config, readable only by its owner', () => {
    vi.stubEnv('HOME', folder).stubEnv('KUBECONFIG', '')
    const file = join(folder, '.kube/config')
    expect(mergeKubeconfig(kubeconfig())).toEqual({ path: file, context: 'home' })
    expect(statSync(file).mode & 0o777).toBe(0o600)
    expect(parse(read(file))).toMatchObject(parse(kubeconfig()) as object)
  })

  it('keeps every other line, and changes nothing the second time', () => {
    writeFileSync(path, `# mine\n${WORK}`)
    mergeKubeconfig(kubeconfig(), { path, useContext: false })
    const first = read()
    expect(first.split('\n')).toEqual(expect.arrayContaining(`# mine\n${WORK}`.split('\n')))
    mergeKubeconfig(kubeconfig(), { path, useContext: false })
    expect([read(), names(), readdirSync(folder)]).toEqual([first, ['work', 'home'], ['config']])
  })

  it.each([
    ['nothing', ''],
    ['a comment', '# soon\n'],
    ['a document marker', '---\n'],
    ["kubectl's empty lists", 'apiVersion: v1\nclusters: null\ncontexts: []\nkind: Config\nusers:\n'],
  ])('accepts a file with only %s', (_, text) => {
    writeFileSync(path, text)
    mergeKubeconfig(kubeconfig(), { path })
    expect(parse(read())).toMatchObject(parse(kubeconfig()) as object)
  })

  it.each(['\r\n', '\r'])('keeps the entries of a file whose lines end with %j', (end) => {
    writeFileSync(path, `# mine\n${WORK}`.replaceAll('\n', end))
    mergeKubeconfig(kubeconfig(), { path })
    expect(names()).toEqual(['work', 'home'])
  })

  it('keeps JSON as JSON', () => {
    writeFileSync(path, JSON.stringify(parse(WORK)))
    mergeKubeconfig(kubeconfig(), { path })
    expect(JSON.parse(read())).toMatchObject({ 'current-context': 'home', users: [{ name: 'work' }, {}] })
  })

  it('quotes a name that kubectl would read as a boolean', () => {
    mergeKubeconfig(kubeconfig({ name: 'no' }), { path })
    expect(parse(read(), { version: '1.1' })).toMatchObject({ 'current-context': 'no' })
  })

  it("updates the same cluster's address and key, and keeps the context's namespace", () => {
    writeFileSync(path, kubeconfig({ key: 'old' }).replace('    user: home', '$&\n    namespace: shop'))
    mergeKubeconfig(kubeconfig({ server: 'https://10.0.0.12:6443' }), { path })
    expect(parse(read())).toMatchObject({
      clusters: [{ cluster: { server: 'https://10.0.0.12:6443' } }],
      users: [{ user: { 'client-key-data': 'new' } }],
      contexts: [{ context: { namespace: 'shop' } }],
    })
  })

  it.each([
    ['cluster', kubeconfig({ ca: 'theirs', key: 'old' })],
    ['user', WORK.replace('name: work\n  user', 'name: home\n  user').replace('user: work', 'user: home')],
    ['context', WORK.replace('name: work\n  context', 'name: home\n  context')],
  ])('takes another name if a %s of another cluster has this one', (_, text) => {
    writeFileSync(path, text)
    expect([1, 2].map(() => mergeKubeconfig(kubeconfig(), { path }).context)).toEqual(['home-2', 'home-2'])
    expect(read().split('\n')).toEqual(expect.arrayContaining(text.split('\n').slice(0, -2)))
  })

  it('replaces a cluster that Drover added and that was rebuilt at the same address', () => {
    mergeKubeconfig(kubeconfig({ ca: 'before' }), { path })
    mergeKubeconfig(kubeconfig(), { path })
    expect(names()).toEqual(['home'])
  })

  it('adds to the first existing file of $KUBECONFIG, and updates an entry in the file that has it', () => {
    const second = join(folder, 'second')
    writeFileSync(path, WORK)
    writeFileSync(second, kubeconfig({ key: 'old' }))
    vi.stubEnv('KUBECONFIG', `${folder}/missing::${path}:${second}`)
    expect(mergeKubeconfig(kubeconfig({ name: 'lab', ca: 'lab' })).path).toBe(path)
    expect(mergeKubeconfig(kubeconfig()).path).toBe(second)
    expect([names(), names(second)]).toEqual([['work', 'lab'], ['home']])
    expect(read()).toContain('current-context: home')
    expect(read(second)).toContain('client-key-data: new')
  })

  it('writes through a symbolic link, also if its target is missing', () => {
    symlinkSync('dotfiles/kube', path)
    mergeKubeconfig(WORK, { path })
    mergeKubeconfig(kubeconfig(), { path })
    expect([lstatSync(path).isSymbolicLink(), names(join(folder, 'dotfiles/kube'))]).toEqual([
      true,
      ['work', 'home'],
    ])
  })

  it("leaves a file alone while kubectl's lock file exists", () => {
    writeFileSync(`${path}.lock`, '')
    expect(() => mergeKubeconfig(kubeconfig(), { path })).toThrow('is locked by another program')
    expect(readdirSync(folder)).toEqual(['config.lock'])
  })

  it('refuses to change a user whose settings another one shares through an anchor', () => {
    const text = kubeconfig({ key: 'old' }).replace(
      / {2}user:\n(.*\n)/,
      '  user: &a\n$1- {name: b, user: *a}\n',
    )
    writeFileSync(path, text)
    expect(() => mergeKubeconfig(kubeconfig(), { path })).toThrow('YAML anchors')
    expect(read()).toBe(text)
  })
})

describe.each([
  ['mergeKubeconfig', () => mergeKubeconfig(kubeconfig(), { path })],
  ['saveKubeconfig', () => saveKubeconfig(kubeconfig(), path)],
])('%s never overwrites', (_, write) => {
  it.each([
    ['broken YAML', 'clusters: [\n', 'invalid YAML in line'],
    ['two documents', `${WORK}---\n${WORK}`, 'invalid YAML in line'],
    ['a spec', 'cluster: home\n', 'unexpected field "cluster"'],
    ['a manifest', 'apiVersion: v1\nkind: Pod\n', 'unexpected kind'],
    ['plain text', 'notes\n', 'unexpected content'],
    ['a read-only kubeconfig', kubeconfig({ key: 'old' }), 'is read-only'],
  ])('%s', (_what, text, message) => {
    writeFileSync(path, text, { mode: message === 'is read-only' ? 0o400 : 0o600 })
    expect(write).toThrow(message)
    expect([read(), readdirSync(folder)]).toEqual([text, ['config']])
  })
})

describe('saveKubeconfig', () => {
  it('replaces an earlier kubeconfig of the cluster, and makes it private', () => {
    writeFileSync(path, kubeconfig({ key: 'old' }))
    chmodSync(path, 0o644)
    saveKubeconfig(kubeconfig(), path)
    expect([read(), statSync(path).mode & 0o777]).toEqual([kubeconfig(), 0o600])
  })

  it("doesn't replace the kubeconfig of another cluster", () => {
    writeFileSync(path, WORK)
    expect(() => saveKubeconfig(kubeconfig(), path)).toThrow('has other clusters or users')
  })
})

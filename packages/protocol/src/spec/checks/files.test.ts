import { expect, it } from 'vitest'
import { checkSpecOffline } from '../check-offline.ts'
import { parseSpec } from '../parse/parse-spec.ts'
import { replaceHostInSpec } from '../replace-host-in-spec.ts'
import { specFilesFor } from '../spec-files.ts'

const HEAD = 'cluster: home\nk3s: { version: v1.36.2+k3s1 }\nservers: { names: [one] }\n'
const PATH = '/etc/rancher/k3s/a.yaml'

const specOf = (text: string, files = {}) => {
  const { spec, faults } = parseSpec(`${HEAD}${text}`, null, files)
  if (spec === null) throw new Error(JSON.stringify(faults))
  return spec
}

it('from is replaced by the content, so the stored spec is the same as with content', () => {
  expect(specOf(`files: [{ path: ${PATH}, from: a.yaml }]`, { 'a.yaml': 'a: 1\n' })).toEqual(
    specOf(`files:\n  - path: ${PATH}\n    content: |\n      a: 1\n`),
  )
})

it("an entry for a host's name wins over one for its role, and follows a replaced host", () => {
  const spec = specOf(`files:
  - { path: ${PATH}, content: name, hosts: [one] }
  - { path: ${PATH}, content: role, hosts: servers }
  - { path: ${PATH}, content: all }`)
  const contentFor = (role: 'server' | 'agent', name: string, of = spec) =>
    specFilesFor(of, { role, name, options: {} }).map(({ content }) => content)
  expect(
    [contentFor('server', 'one'), contentFor('server', 'two'), contentFor('agent', 'two')].flat(),
  ).toEqual(['name', 'role', 'all'])
  expect(contentFor('server', 'two', replaceHostInSpec(spec, 'one', 'two'))).toEqual(['name'])
})

it.each([
  ['files: [{ path: /etc/rancher/k3s/../x, content: a }]', 'files.0.path', 'real path'],
  [`files: [{ path: ${PATH} }]`, 'files.0.content', 'add from: FILE'],
  [`files: [{ path: ${PATH}, from: b.yaml }]`, 'files.0.from', "wasn't sent"],
  [`files: [{ path: ${PATH}, from: b.yaml, content: a }]`, 'files.0.from', 'remove one'],
  [`files: [{ path: ${PATH}, content: { a: 1 } }]`, 'files.0.content', 'content: |'],
  [`files: [{ path: ${PATH}, content: a, hosts: server }]`, 'files.0.hosts', 'all, servers, agents'],
  [`files: [{ path: ${PATH}, content: a }, { path: ${PATH}, content: b }]`, 'files.1.path', 'twice'],
  [`files: [{ path: ${PATH}, content: a }, { path: ${PATH}/b, content: b }]`, 'files.1.path', 'folder'],
  [`files: [{ path: ${PATH}, from: login.yaml }]`, 'files.0.content', 'drover secret set'],
  [`files: [{ path: ${PATH}, from: binary }]`, 'files.0.content', 'UTF-8'],
  [`files: [{ path: ${PATH}, content: "a: [\${secret:b}" }]`, 'files.0.content', 'valid YAML'],
  [
    'files: [{ path: /etc/rancher/k3s/registries.yaml, content: a }]\nregistries: {}',
    'files.0.path',
    'registries',
  ],
  [
    'registries: { mirrors: { a.lan: { endpoints: [b.lan] } } }',
    'registries.mirrors.a.lan.endpoints',
    'endpoint"',
  ],
  [
    'registries: { mirrors: { "https://a.lan": {} } }',
    'registries.mirrors.https://a.lan',
    'without a scheme',
  ],
  [
    'registries: { mirrors: { a.lan: { endpoint: ["ftp://b.lan"] } } }',
    'registries.mirrors.a.lan.endpoint.0',
    'URL',
  ],
  [
    'registries: { configs: { a.lan: { auth: { auth: hunter2 } } } }',
    'registries.configs.a.lan.auth.auth',
    'secret set',
  ],
  [
    'registries: { configs: { a.lan: { tls: { ca_file: ca.crt } } } }',
    'registries.configs.a.lan.tls.ca_file',
    'with files',
  ],
  [
    `serverOptions: { write-kubeconfig: ${PATH} }\nfiles: [{ path: ${PATH}, content: a }]`,
    'files.0.path',
    'kubeconfig',
  ],
  [
    'files: [{ path: /var/lib/rancher/k3s/agent/etc/kubelet.conf.d/a.conf, content: "registerNode: false" }]',
    'files.0.content',
    'registerNode',
  ],
  [
    `options: { kubelet-arg: [config=${PATH}] }\nfiles: [{ path: ${PATH}, content: '{ "registerNode": false }' }]`,
    'files.0.content',
    'registerNode',
  ],
  ['registries:\n  auths:\n    a.lan:\n      password: @hunter2', '', 'secret set'],
  ['registries: {}\noptions: { private-registry: /srv/r.yaml }', 'registries', 'private-registry'],
])('%s is refused', (text, path, hint) => {
  const { faults } = parseSpec(`${HEAD}${text}`, null, {
    'login.yaml': `a:\n  token: K10${'a'.repeat(64)}::server:hunter2\n`,
    binary: 'a\0',
  })
  expect(faults.map((fault) => fault.path)).toEqual([path])
  expect(JSON.stringify(faults)).toContain(hint)
  expect(JSON.stringify(faults)).not.toContain('hunter2')
})

it.each([
  [`files: [{ path: ${PATH}, content: "a:\\n\\tb: 1" }]`, /valid YAML in its line 2/],
  ['options: { embedded-registry: true }', /mirrors/],
  ['options: { embedded-registry: true }\nregistries:\n  mirrors:\n    "*":\n', /^$/],
  [
    'registries: { mirrors: { docker.io: { endpoint: ["https://a.lan:5000"] } }, configs: { a.lan: {} } }',
    /"a.lan:5000"/,
  ],
])('%s has the warning %s', (text, warning) => {
  const { errors, remarks } = checkSpecOffline(`${HEAD}${text}`)
  expect(errors).toEqual([])
  expect(remarks.map(({ message }) => message).join()).toMatch(warning)
})

it('a mirror without settings is kept when the spec has short forms', () => {
  const { registries } = specOf(
    'agents: two\nregistries:\n  mirrors:\n    docker.io:\n    a.lan: { endpoint: b.lan }\n',
  )
  expect(registries).toEqual({ mirrors: { 'docker.io': {}, 'a.lan': { endpoint: ['b.lan'] } } })
})

import { SPEC_SCHEMA_COMMENT, SPEC_SCHEMA_FILE } from '@drover/protocol'
import { checkSpecOffline, specJsonSchema } from '@drover/protocol/spec'
import { Ajv } from 'ajv'
import { describe, expect, it } from 'vitest'
import { parse } from 'yaml'
import { codeBlocksOf, globRepoFiles, readPage, readPages } from './pages.ts'

const ajv = new Ajv({ allowUnionTypes: true, strictTypes: false, keywords: ['patternErrorMessage'] })
const validate = ajv.compile(specJsonSchema())

const schemaErrorsOf = (value: unknown): readonly string[] =>
  validate(value) ? [] : (validate.errors ?? []).map((one) => `${one.instancePath} ${one.message ?? ''}`)

const BASE = { cluster: 'home', k3s: { version: 'stable' }, servers: { count: 1 } }
const specWith = (lines: string): object => ({ ...BASE, ...(parse(lines) as object) })

/** Lists the paths of all fields that have no description. */
const undescribed = (node: unknown, path = ''): readonly string[] => {
  if (typeof node !== 'object' || node === null) return []
  const { properties = {} } = node as { properties?: Record<string, { description?: string }> }
  return [
    ...Object.entries(properties).flatMap(([name, one]) => (one.description ? [] : [`${path}/${name}`])),
    ...Object.entries(node).flatMap(([key, one]) => undescribed(one, `${path}/${key}`)),
  ]
}

describe("the spec's JSON Schema", () => {
  it('describes every field and every k3s option', () => {
    expect(undescribed(specJsonSchema())).toEqual([])
  })

  it.each(globRepoFiles('deploy/examples/*.yaml'))(
    'is named by %s, lies beside it and accepts it',
    (path) => {
      const { text } = readPage(path)
      expect(text.split('\n')[0]).toBe(SPEC_SCHEMA_COMMENT)
      expect(globRepoFiles(path.replace(/[^/]+$/, SPEC_SCHEMA_FILE))).toHaveLength(1)
      expect(schemaErrorsOf(parse(text))).toEqual([])
    },
  )

  it('accepts every valid spec of the scenarios', () => {
    const specs = globRepoFiles('test/scenarios/*.txt').flatMap(
      (path) => readPage(path).text.match(/^cluster: [^]*?(?=^----)/gm) ?? [],
    )
    const valid = [...new Set(specs)].filter((text) => checkSpecOffline(text).cluster !== null)
    expect(valid.length).toBeGreaterThan(80)
    expect(
      valid.flatMap((text) => schemaErrorsOf(parse(text)).map((error) => `${error} in ${text}`)),
    ).toEqual([])
  })

  it('accepts every YAML snippet of the docs', () => {
    const snippets = readPages()
      .flatMap(codeBlocksOf)
      .filter(({ info }) => info === 'yaml')
    expect(snippets.flatMap(({ body }) => schemaErrorsOf(specWith(body.join('\n'))))).toEqual([])
  })

  it.each([
    'k3s: stable',
    'k3s: { version: 1.36 }',
    'k3s: { version: 1.36.2+k3s1 }',
    'servers: 3',
    'servers: node-1',
    'servers: [a, b, c]',
    'servers: { count: "3", select: role=server }',
    'servers: { names: node-1, taints: [a.org/gpu=yes:NoSchedule], labels: { gpu: true, rack: 4 } }',
    'agents: [node-2, node-3]',
    'agents:',
    'addons:',
    'addons: [metallb, { name: cert-manager, email: me@drover.dev }]',
    'snapshots: false',
    'drills: off',
    'relay: yes',
    'addons: [{ name: apps, managed: "false" }]',
    'upgrade: { batch: 2, drain: true, window: Sat 02:00-05:00 }',
    'vip: 10.0.0.50',
    'tlsSans: k3s.example.org',
    'network: { node: 10.0.0.11/24, external: eth1 }',
    'network: { pods: "fd42::/48", services: "fd43::/112" }',
    'firewall: { admins: [203.0.113.7], ssh: 22, expose: [{ ports: [80, 8000-8100, ingress], to: anyone }] }',
    'options: { disable: traefik, debug: yes, write-kubeconfig-mode: 0600 }',
    'options: { new-option: 1, disable: [my-addon], kubelet-arg: [root-dir=/srv/kubelet] }',
    'nodes: { one: { options: { kubelet-arg+: [max-pods=50], node-external-ip: 203.0.113.7 } } }',
    'options: { kubelet-arg: [--max-pods=200], kube-proxy-arg: { proxy-mode: ipvs } }',
  ])('accepts the short form %s, as Drover does', (lines) => {
    const spec = specWith(lines)
    const text = JSON.stringify(spec).replace('600}', '"0600"}')
    expect([checkSpecOffline(text).errors, schemaErrorsOf(spec)]).toEqual([[], []])
  })

  it.each([
    ['cluster: My_Cluster', '/cluster'],
    ['cluster: local', '/cluster'],
    ['server: { count: 3 }', ''],
    ['k3s: { version: newest }', '/k3s/version'],
    ['k3s: { origin: cache }', '/k3s'],
    ['servers: { count: three }', '/servers/count'],
    ['servers: 11', '/servers'],
    ['servers: { name: [a] }', '/servers'],
    ['servers: { taints: [{ key: a, effect: Never }] }', '/servers/taints/0/effect'],
    ['datastore: postgres', '/datastore'],
    ['snapshots: { schedule: daily }', '/snapshots/schedule'],
    ['snapshots: { keep: 0 }', '/snapshots/keep'],
    ['network: { pods: 10.42.0.0 }', '/network/pods'],
    ['network: { flannel: calico }', '/network/flannel'],
    ['vip: k3s.example.org', '/vip'],
    ['apiEndpoint: https://k3s.example.org', '/apiEndpoint'],
    ['firewall: { admins: [] }', '/firewall/admins'],
    ['firewall: { admins: [10.0.0.0/24], ssh: [70000] }', '/firewall/ssh/0'],
    ['addons: [metalb]', '/addons/0'],
    ['options: { flannel-backend: calico }', '/options/flannel-backend'],
    ['options: { cluster-cidr: 10.42.0.0/16 }', '/options'],
    ['nodes: { one: { options: { token-file: /x } } }', '/nodes/one/options'],
    ['agentOptions: { disable: [traefik] }', '/agentOptions'],
  ])('refuses the mistake %s, as Drover does', (lines, path) => {
    const spec = specWith(lines)
    expect(checkSpecOffline(JSON.stringify(spec)).errors).not.toEqual([])
    expect(schemaErrorsOf(spec).map((error) => error.split(' ')[0])).toContain(path)
  })
})

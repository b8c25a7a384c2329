import { readFileSync } from 'node:fs'
import { specErrorsOf } from '@drover/test/kit/builders/spec-errors.ts'
import { expect, it } from 'vitest'
import { otherCniOf } from '../cni.ts'
import { parseSpec } from '../parse/parse-spec.ts'

const HEAD = 'cluster: home\nk3s: { version: v1.36.2+k3s1 }\nservers: { names: [one] }\n'
const NONE = 'network: { flannel: none }\n'
const NO_PROXY = 'serverOptions: { disable-kube-proxy: true }\n'
const FIREWALL = 'firewall: { admins: [198.51.100.0/24] }\n'
const IPAM = 'ipam: { mode: kubernetes }'

const cilium = (values: string, bootstrap = true): string =>
  `addons: [{ name: net, repository: "https://charts.example.org", chart: cilium, version: 1.19.5, bootstrap: ${String(bootstrap)}, values: { ${values} } }]\n`

const warningsIn = (text: string): readonly string[] => {
  const parsed = parseSpec(text)
  if (parsed.spec === null) throw new Error(JSON.stringify(parsed.faults))
  return parsed.notes.flatMap(({ said }) => /^finding\.cni-(.*)/.exec(said.code)?.[1] ?? [])
}

it.each([
  ['flannel', '', []],
  ['a CNI that is installed by hand', NONE, []],
  [
    'the network policy controller',
    'options: { flannel-backend: none, disable-network-policy: false }\n',
    ['network-policy'],
  ],
  ['a firewall and an unknown CNI', NONE + FIREWALL, ['unknown']],
  ['a firewall and a named CNI', NONE.replace('none', 'none, cni: other') + FIREWALL, []],
  ['a CNI add-on beside flannel', cilium(IPAM), ['and-flannel']],
  ['a CNI chart without bootstrap', NONE + cilium(IPAM, false), ['bootstrap']],
  ["Cilium's default pool", NONE + cilium(''), ['pool']],
  ['an own pool', NONE + cilium('ipam: { operator: { clusterPoolIPv4PodCIDRList: [10.42.0.0/16] } }'), []],
  ['nothing to replace kube-proxy', NONE + NO_PROXY + cilium(IPAM), ['kube-proxy']],
  ['no API address', NONE + NO_PROXY + cilium(`${IPAM}, kubeProxyReplacement: true`), ['kube-proxy']],
])('a spec with %s gets the right warnings', (_, more, expected) =>
  expect(warningsIn(HEAD + more)).toEqual(expected),
)

it('network.cni must agree with flannel and the add-ons', () => {
  expect(specErrorsOf(`${HEAD}network: { cni: cilium }\n`)).toEqual([
    expect.stringContaining('network.cni: replaces flannel: also set network.flannel to none'),
  ])
  expect(specErrorsOf(HEAD + NONE.replace('none', 'none, cni: calico') + cilium(IPAM))).toEqual([
    expect.stringContaining('differs from the add-on net, which installs cilium'),
  ])
})

it.each([
  ['chart: cilium', 'cilium'],
  ['image: "quay.io/cilium/cilium:v1.19.5"', 'cilium'],
  ['image: quay.io/calico/node:v3.31.7', 'calico'],
  ['chart: cilium/tetragon', undefined],
])('a manifest with %s is recognised as %s', (line, name) => {
  const manifest = `{ apiVersion: example.org/v1, kind: Thing, metadata: { name: x }, spec: { ${line} } }`
  const { spec } = parseSpec(`${HEAD}${NONE}addons: [{ name: net, manifest: '${manifest}' }]\n`)
  expect(spec && otherCniOf(spec)).toMatchObject({ name })
})

it("the guide's examples are valid and get no warning", () => {
  const guide = readFileSync(new URL('../../../../../docs/guides/cni.md', import.meta.url), 'utf8')
  const specs = [...guide.matchAll(/```yaml\n([^]*?)```/g)].map(([, text = '']) => text + FIREWALL)
  expect(specs.map(warningsIn)).toEqual([[], []])
})

import { parseManifestHeader } from '@drover/protocol'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { expect, it } from 'vitest'
import { parseAllDocuments } from 'yaml'
import { type AddonManifest, desiredManifests } from '../addons/index.ts'

const hosts = ['one', 'two', 'three'].map((name, at) => buildHost({ name, ip: `10.0.0.1${String(at + 1)}` }))
const manifestsFor = (by: 'kube-vip' | 'keepalived', electionMs?: number): readonly AddonManifest[] => {
  const spec = buildSpec({
    servers: { names: ['one', 'two', 'three'] },
    vip: { address: '10.0.0.50', by },
  })
  const { resolved } = buildPlannerInput({ hosts, spec }).input
  const etcd = electionMs === undefined ? {} : { etcd: { heartbeatMs: electionMs / 10, electionMs } }
  return desiredManifests({ spec, resolved: { ...resolved, ...etcd } })
}
const valueOf = (text: string, name: string): string | undefined =>
  new RegExp(`name: ${name}, value: "(.*)" }`).exec(text)?.[1]

it('runs a kube-vip pod on each server against the local API, from the first start', () => {
  const [file, ...more] = manifestsFor('kube-vip')
  const text = file?.text ?? ''
  expect([file?.name, file?.isEarly, more]).toEqual(['kube-vip', true, []])
  expect(parseManifestHeader(text)?.pods).toEqual(['kube-system/kube-vip-'])
  const documents = parseAllDocuments(text)
  expect(Array.isArray(documents) && documents.flatMap(({ errors }) => errors)).toEqual([])
  expect(['address', 'vip_interface', 'KUBERNETES_SERVICE_HOST'].map((name) => valueOf(text, name))).toEqual([
    '10.0.0.50',
    'eth0',
    '127.0.0.1',
  ])
  expect(manifestsFor('keepalived')).toEqual([])
})

it('makes the kube-vip lease outlast an etcd election', () => {
  const timesOf = (electionMs: number): readonly (string | undefined)[] =>
    ['vip_leaseduration', 'vip_renewdeadline', 'vip_retryperiod'].map((name) =>
      valueOf(manifestsFor('kube-vip', electionMs)[0]?.text ?? '', name),
    )
  expect([timesOf(1_000), timesOf(1_500), timesOf(5_000)]).toEqual([
    ['3', '2', '1'],
    ['4', '3', '1'],
    ['15', '10', '2'],
  ])
})

import { type AddonSpec, formatMessage } from '@drover/protocol'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { expect, it } from 'vitest'
import { checkAddonChanges } from './check-addon-changes.ts'

const own = (kind: string, spec: object): AddonSpec => ({
  name: 'apps',
  manifest: JSON.stringify({ apiVersion: 'v1', kind, metadata: { name: 'web' }, spec }),
})
const found = (...addons: AddonSpec[]): readonly string[] =>
  checkAddonChanges({ spec: buildSpec({ addons, options: {} }) })
    .filter(({ said }) => said.code.startsWith('finding.port-'))
    .map(({ level, said: message }) => `${level}: ${formatMessage(message)}`)
const SERVICE = own('Service', {
  type: 'LoadBalancer',
  ports: [{ port: 80 }, { port: 443, protocol: 'UDP' }],
})

it('treats a LoadBalancer Service as using host ports with ServiceLB, but not with MetalLB', () => {
  expect(found({ name: 'traefik' }, SERVICE)).toEqual([
    'fatal: add-on traefik and Service default/web of add-on apps both need tcp/80 on every host, and only one of them can have it',
  ])
  expect(found(SERVICE)).toEqual([expect.stringMatching(/^asks: k3s's own Traefik and Service/)])
  expect(found({ name: 'metallb' }, { name: 'traefik' }, SERVICE)).toEqual([])
  expect(found({ name: 'traefik' }, own('Service', { ports: [{ port: 80 }] }))).toEqual([])
})

it('makes a host port conflict fatal only when both workloads run on every host', () => {
  const containers = [{ ports: [{ containerPort: 9100 }] }]
  const levels = (spec: object): readonly string[] =>
    found({ name: 'monitoring' }, own('DaemonSet', { template: { spec } })).map((line) =>
      line.replace(/:.*/, ''),
    )
  expect(levels({ containers })).toEqual([])
  expect(levels({ containers, hostNetwork: true })).toEqual(['fatal'])
  expect(levels({ containers: [{ ports: [{ hostPort: 9100 }] }], nodeSelector: { edge: 'true' } })).toEqual([
    'asks',
  ])
})

it('ignores a port conflict that the approved spec already has', () => {
  const spec = buildSpec({ addons: [{ name: 'traefik' }, SERVICE], options: {} })
  expect(checkAddonChanges({ spec, approved: spec })).toEqual([])
  expect(checkAddonChanges({ spec, approved: buildSpec({}) })).toHaveLength(1)
})

it('reports only the first 20 of a thousand port conflicts', () => {
  const ports = Array.from({ length: 1_000 }, (_, at) => ({ port: 10_000 + at }))
  const service = own('Service', { type: 'LoadBalancer', ports })
  expect(found(service, { ...service, name: 'more' })).toHaveLength(20)
})

import { type ClusterSpec, formatMessage } from '@drover/protocol'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { expect, it } from 'vitest'
import { checkAddonRequirements } from './check-addons.ts'

const MANIFEST = `apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: db }
---
apiVersion: v1
kind: ConfigMap
metadata: { name: db }
`

const findingsFor = (pool: string, ...ips: readonly string[]): readonly string[] => {
  const hosts = ips.map((ip, at) =>
    buildHost({ name: at === 0 ? 'one' : `agent-${String(at)}`, ip, labels: { role: 'worker' } }),
  )
  const network = { node: 'eth0' }
  const { input } = buildPlannerInput({
    hosts,
    spec: buildSpec({ network, addons: [{ name: 'metallb', pool: [pool] }] }),
  })
  return checkAddonRequirements(input).map(
    ({ level, said: message }) => `${level}: ${formatMessage(message)}`,
  )
}

it("a MetalLB pool is accepted only if its addresses are unused and in the hosts' network", () => {
  expect(findingsFor('10.0.0.100-10.0.0.150', '10.0.0.11', '10.0.0.12')).toEqual([])
  expect(findingsFor('10.0.0.0/24', '10.0.0.11')).toEqual([
    'fatal: 10.0.0.11 in the pool 10.0.0.0/24 is the address of one',
  ])
  expect(findingsFor('10.0.9.100-10.0.9.150', '10.0.0.11')).toEqual([
    'fatal: the pool 10.0.9.100-10.0.9.150 is in none of the networks of the hosts: 10.0.0.11/24',
  ])
  expect(findingsFor('fd00::1-fd00::9', '10.0.0.11')).toHaveLength(1)
  expect(findingsFor('10.0.0.100-10.0.0.150', '10.0.0.11', '10.9.0.12')).toEqual([
    "asks: the pool 10.0.0.100-10.0.0.150 is outside the network of agent-1, which can't answer for its addresses",
  ])
})

it('warns which data is deleted when an add-on is removed from the spec', () => {
  const before: ClusterSpec['addons'] = [{ name: 'apps', manifest: MANIFEST }, { name: 'longhorn' }]
  const leaving = (after: ClusterSpec['addons']): readonly string[] =>
    buildPlannerInput({
      hosts: [buildHost({ name: 'one' })],
      spec: buildSpec({ addons: after }),
      approved: buildSpec({ addons: before }),
    }).findings.flatMap(({ said: message }) =>
      message.code.includes('addon') || message.code.includes('longhorn') ? [formatMessage(message)] : [],
    )
  expect(leaving(before)).toEqual([])
  expect(leaving([])).toEqual([
    'this deletes PersistentVolumeClaim db of add-on apps, including all their data',
    'Longhorn is removed, and all its volumes with it; it refuses that until you confirm it there',
  ])
  expect(leaving([{ name: 'other', manifest: MANIFEST }, { name: 'longhorn' }])).toEqual([])
})

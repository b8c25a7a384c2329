import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { expect, it, vi } from 'vitest'
import type { ClusterRow } from '../../store/clusters.ts'
import { hostOfNode } from './host-name.ts'

const fixture = useSite()

it("finds a Node's host without reading the other members, unless the Node has another name", async () => {
  await fixture.startRun()
  const { state } = fixture.coordinator.context
  const [server, { id }] = fixture.site.hosts
  const cluster = state.clusters.get('home') as ClusterRow
  const get = vi.spyOn(state.hosts, 'get')
  expect(hostOfNode(state, cluster, 'node-2')?.id).toBe(id)
  expect(get).not.toHaveBeenCalledWith(server.id)

  const { resolved } = cluster
  const renamed = { resolved: { ...resolved, node: { [id]: { ...resolved.node[id], name: 'other' } } } }
  const found = ['other', 'node-2'].map((node) => hostOfNode(state, renamed as ClusterRow, node)?.id)
  expect(found).toEqual([id, undefined])
})

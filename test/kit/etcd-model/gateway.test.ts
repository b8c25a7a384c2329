import { createEtcdReader, type LoopbackRequest } from '@drover/agent'
import { describe, expect, it } from 'vitest'
import {
  memberChangeResponse,
  type GatewayResponse,
  type GatewayMemberState,
  handleGatewayRequest,
  healthResponse,
} from './gateway.ts'
import type { EtcdMember } from './member.ts'
import { ETCD_REFUSALS } from './refusals.ts'

const first: EtcdMember = {
  id: '11757004636526054976',
  name: 'p1-56d8ffb8',
  ip: '192.168.20.21',
  learner: false,
}
const second: EtcdMember = { id: '2', name: '', ip: '192.168.20.22', learner: true }
const STATE: GatewayMemberState = {
  id: first.id,
  members: [first, second],
  leader: first.id,
  keys: ['/registry/a', '/other', '/registry/b'],
}

/** Uses the agent's real etcd client, which checks that the client and the model are compatible. */
const clientFor = (member: GatewayMemberState) =>
  createEtcdReader(async ({ url, body = '' }: LoopbackRequest): Promise<GatewayResponse> => {
    const { protocol, pathname } = new URL(url)
    return protocol === 'http:'
      ? healthResponse(member.leader !== null)
      : handleGatewayRequest(member, pathname, body)
  })

describe('simulated etcd gateway', () => {
  it('the etcd model lists members as k3s v1.36 does, with string IDs and no empty or false fields', () => {
    const answer = handleGatewayRequest(STATE, '/v3/cluster/member/list', '{}')
    expect(JSON.parse(answer?.body ?? '')).toEqual({
      header: { member_id: first.id },
      members: [
        {
          ID: first.id,
          name: first.name,
          peerURLs: ['https://192.168.20.21:2380'],
          clientURLs: ['https://192.168.20.21:2379'],
        },
        { ID: '2', peerURLs: ['https://192.168.20.22:2380'], isLearner: true },
      ],
    })
  })

  it('in the etcd model, learners, leaderless members and removed members answer only some reads', async () => {
    const readAll = async (member: GatewayMemberState): Promise<readonly unknown[]> => {
      const etcd = clientFor(member)
      return [
        (await etcd.status())?.leader ?? null,
        await etcd.isHealthy(),
        (await etcd.members())?.length ?? null,
        (await etcd.countObjects(true))?.count ?? null,
        (await etcd.countObjects(false))?.count ?? null,
      ]
    }
    expect(await readAll(STATE)).toEqual([first.id, true, 2, 2, 2])
    expect(await readAll({ ...STATE, id: second.id })).toEqual([first.id, true, null, null, 2])
    expect(await readAll({ ...STATE, leader: null })).toEqual([null, false, 2, null, 2])
    expect(await readAll({ ...STATE, id: '3' })).toEqual([null, true, null, null, null])
  })

  it("the etcd model counts keys at a revision, and returns a key's creation revision", async () => {
    const etcd = clientFor(STATE)
    expect([await etcd.count('/registry/', 0), await etcd.count('/registry/', 2)]).toEqual([2, 1])
    expect([await etcd.createRevision('/registry/b'), await etcd.createRevision('/registry/c')]).toEqual([
      3,
      null,
    ])
  })

  it('the etcd model answers a membership change with the new member list or an etcd error', () => {
    expect(memberChangeResponse([first])).toMatchObject({ status: 200 })
    expect(memberChangeResponse(ETCD_REFUSALS.notInSync)).toEqual({
      status: 400,
      body: '{"code":9,"message":"etcdserver: can only promote a learner member which is in sync with leader","details":[]}',
    })
  })
})

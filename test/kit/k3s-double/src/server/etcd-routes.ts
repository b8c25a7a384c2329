import { setTimeout as wait } from 'node:timers/promises'
import { type RouteRequest, type RouteResponse, supervisorFailure } from '../api/reply.ts'
import { serializeBootstrapFiles, readBootstrap } from '../datastore/bootstrap.ts'
import { formatDbInfo, listMembers, type ListedMember } from '../etcd/members.ts'
import type { EtcdServer } from '../etcd/server.ts'
import type { ServerState } from './state.ts'

/** Serves the bootstrap data from the datastore to a server that is joining or restarting. */
export const handleBootstrapRequest = async (
  state: ServerState,
  call: RouteRequest,
): Promise<RouteResponse> => {
  const { etcd, store, secrets, context } = state
  if (etcd === undefined) return supervisorFailure(400, 'etcd disabled')
  context.log('info', `Serving HTTP bootstrap from datastore for ${call.remote}`)
  const body =
    (await readBootstrap(store, secrets.server).catch(() => null)) ?? serializeBootstrapFiles(context)
  return { status: 200, type: 'application/json', body }
}

const LOOPBACK: ReadonlySet<string> = new Set(['127.0.0.1', '::1', '::ffff:127.0.0.1'])

export const isFromLoopback = (call: RouteRequest): boolean => LOOPBACK.has(call.remote)

const INFO_MS = 2000

/** Lists the members after a quorum read, because etcd 3.4 would also list them without a quorum. */
const listMembersWithQuorum = async (etcd: EtcdServer): Promise<ListedMember[]> => {
  await etcd.api.call('/v3/kv/range', { key: 'AA==' })
  return listMembers(etcd.api)
}

/** Handles `/db/info`: returns the member list, or 500 if the quorum doesn't answer in time. */
export const handleDbInfoRequest = async (etcd: EtcdServer): Promise<RouteResponse> => {
  const timeout = wait(INFO_MS, new Error('context deadline exceeded'))
  const listed = await Promise.race([listMembersWithQuorum(etcd).catch((error: unknown) => error), timeout])
  if (Array.isArray(listed)) return { status: 200, type: 'application/json', body: formatDbInfo(listed) }
  return supervisorFailure(
    500,
    `failed to get etcd MemberList: ${listed instanceof Error ? listed.message : String(listed)}`,
  )
}

import * as z from 'zod'
import type { Host } from '../../lab/host.ts'
import { pollUntil } from './poll.ts'

const MemberSchema = z.object({
  ID: z.string(),
  name: z.string().default(''),
  peerURLs: z.array(z.string()),
  clientURLs: z.array(z.string()).default([]),
  isLearner: z.boolean().default(false),
})

/** An etcd member as the gRPC gateway returns it. The ID is a decimal string. */
export type EtcdGatewayMember = z.infer<typeof MemberSchema>

const ListSchema = z.object({ members: z.array(MemberSchema) })
const BODY_AND_STATUS = /^([^]*)\n(\d+)$/
const TLS = '/var/lib/rancher/k3s/server/tls/etcd'

/** Calls the gRPC gateway of the server's local etcd member, using the server's client certificate. */
export async function callEtcdGateway(
  host: Host,
  path: string,
  body: unknown = {},
): Promise<{ readonly status: number; readonly body: string }> {
  const trust = `--cacert ${TLS}/server-ca.crt --cert ${TLS}/client.crt --key ${TLS}/client.key`
  const text = await host.must(
    `curl -sS -m 15 -w '\\n%{http_code}' ${trust} --data-binary '${JSON.stringify(body)}' https://127.0.0.1:2382${path}`,
  )
  const [, responseBody = '', status = '0'] = BODY_AND_STATUS.exec(text) ?? []
  return { status: Number(status), body: responseBody }
}

/** Lists the members known to the server's local etcd member. */
export const readEtcdMembers = async (host: Host): Promise<EtcdGatewayMember[]> =>
  ListSchema.parse(JSON.parse((await callEtcdGateway(host, '/v3/cluster/member/list')).body)).members

/** Finds a host's etcd member by its name (up to the last dash) or by its peer address. */
export const findEtcdMemberOfHost = (
  members: readonly EtcdGatewayMember[],
  host: Host,
): EtcdGatewayMember | undefined =>
  members.find(
    (member) =>
      member.name.replace(/-[^-]*$/, '') === host.name ||
      member.peerURLs.includes(`https://${host.address}:2380`),
  )

/** Waits until a host is listed as a voter. */
export const waitForVoter = (server: Host, host: Host): Promise<EtcdGatewayMember> =>
  pollUntil(
    `${host.name} votes`,
    async () => {
      const found = findEtcdMemberOfHost(await readEtcdMembers(server).catch(() => []), host)
      return found !== undefined && !found.isLearner && found.name !== '' && found
    },
    120_000,
  )

/** Promotes a host's learner through a voter's gateway, retrying until the promotion succeeds. */
export async function promoteLearner(server: Host, host: Host): Promise<EtcdGatewayMember> {
  const learner = await pollUntil(`${host.name} is listed`, async () =>
    findEtcdMemberOfHost(await readEtcdMembers(server), host),
  )
  return pollUntil(`${host.name} is promoted`, async () => {
    await callEtcdGateway(server, '/v3/cluster/member/promote', { ID: learner.ID })
    const found = findEtcdMemberOfHost(await readEtcdMembers(server), host)
    return found?.isLearner === false && found
  })
}

const StatusSchema = z.object({
  header: z.object({ member_id: z.string() }),
  leader: z.string().default('0'),
})

/** Reads the local etcd member's own ID and its leader's ID, both as strings. */
export const readEtcdStatus = async (host: Host): Promise<z.infer<typeof StatusSchema>> =>
  StatusSchema.parse(JSON.parse((await callEtcdGateway(host, '/v3/maintenance/status')).body))

/** Reads the local etcd member's health endpoint on port 2381. */
export const readEtcdHealth = async (host: Host): Promise<string> =>
  (await host.exec(['curl', '-sS', '-m', '5', 'http://127.0.0.1:2381/health'])).stdout

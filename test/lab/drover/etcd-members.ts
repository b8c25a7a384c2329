import * as z from 'zod'
import type { Host } from '../host.ts'

const TLS = '/var/lib/rancher/k3s/server/tls/etcd'

const ETCD_CURL = `curl -sS -m 2 --cacert ${TLS}/server-ca.crt --cert ${TLS}/client.crt --key ${TLS}/client.key -d '{}'`
const MEMBER_LIST_URL = 'https://127.0.0.1:2382/v3/cluster/member/list'

/** Shell command that prints a server's etcd member list as JSON. */
export const LIST_MEMBERS_COMMAND = `${ETCD_CURL} ${MEMBER_LIST_URL}`

/**
 * Shell command that prints the etcd member list four times a second, one line each. It reuses one
 * connection, because it shares CPUs with the cluster being measured.
 */
export const WATCH_MEMBERS_COMMAND = `until [ -e ${TLS}/client.key ]; do sleep 0.25; done; exec ${ETCD_CURL} --rate 4/s -w '\\n' '${MEMBER_LIST_URL}?look=[1-100000]' 2>/dev/null`

const MembersSchema = z.object({
  members: z.array(
    z.object({ ID: z.string(), name: z.string().default(''), isLearner: z.boolean().default(false) }),
  ),
})

/**
 * Lists the members directly from a server's etcd. `node` is the member name without the suffix that k3s
 * adds. Throws if etcd doesn't respond.
 */
export const etcdMembersOn = async (
  host: Host,
): Promise<readonly { readonly id: string; readonly node: string; readonly isLearner: boolean }[]> =>
  MembersSchema.parse(JSON.parse(await host.must(LIST_MEMBERS_COMMAND))).members.map(
    ({ ID, name, isLearner }) => ({
      id: ID,
      node: name.replace(/-[0-9a-f]{8}$/, ''),
      isLearner,
    }),
  )

/** Returns the sorted node names of the voting members, according to one server's etcd. */
export const etcdVotersOn = async (host: Host): Promise<readonly string[]> =>
  (await etcdMembersOn(host))
    .filter(({ isLearner }) => !isLearner)
    .map(({ node }) => node)
    .toSorted()

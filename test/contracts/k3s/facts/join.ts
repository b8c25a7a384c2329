import { expect } from 'vitest'
import {
  checkAddLearner,
  checkPromoteLearner,
  checkRemoveMember,
  type MemberSeenByLeader,
} from '../../../kit/etcd-model/membership-changes.ts'
import type { EtcdRefusal } from '../../../kit/etcd-model/refusals.ts'
import {
  callEtcdGateway,
  type EtcdGatewayMember,
  findEtcdMemberOfHost,
  promoteLearner,
  readEtcdHealth,
  readEtcdMembers,
  readEtcdStatus,
  waitForVoter,
} from '../etcd-members.ts'
import {
  readK3sActiveState,
  configureEtcdServer,
  type EtcdCheckGroup,
  type EtcdCheck,
  type EtcdTestHosts,
  joinConfigFor,
} from '../etcd-site.ts'
import { findSubstringsInOrder } from '../find-in-order.ts'
import { k3sUnitText, writeK3sConfigFile } from '../install.ts'
import { findNode, waitForReadyNode } from '../nodes.ts'
import { K3S_TOKEN_SECRETS } from '../site.ts'
import { resetK3sHost, runK3sOnce } from '../run-k3s-once.ts'
import { pollUntil } from '../poll.ts'

const TIMEOUT_MS = 180_000
const waitUntilActive = (host: EtcdTestHosts['first']) =>
  pollUntil(`${host.name} is up`, async () => (await readK3sActiveState(host)) === 'active', TIMEOUT_MS)

const seenAs = ({ ID, name, isLearner }: EtcdGatewayMember, self: string): MemberSeenByLeader => ({
  id: ID,
  name,
  learner: isLearner,
  synced: !isLearner,
  connectedMs: ID === self ? Infinity : null,
})

const refusals: EtcdCheck = {
  name: 'etcd rejects the same membership changes as the model, with the same codes and messages',
  check: async ({ first }) => {
    const url = (last: number): string => `https://10.0.0.${String(last)}:2380`
    const change = (how: string, body: object) => callEtcdGateway(first, `/v3/cluster/member/${how}`, body)
    await change('add', { peerURLs: [url(198)], isLearner: true })
    const members = await readEtcdMembers(first)
    const [own = '', learner = ''] = [first.address, '10.0.0.198'].map(
      (ip) => members.find(({ peerURLs }) => peerURLs.includes(`https://${ip}:2380`))?.ID,
    )
    const seen = members.map((member) => seenAs(member, own))
    const unknownMember = '1234567890123456789'
    const changes: readonly (readonly [string, object, EtcdRefusal | null])[] = [
      ['add', { peerURLs: [url(197)], isLearner: true }, checkAddLearner(seen)],
      ...[learner, own, unknownMember].map(
        (ID) => ['promote', { ID }, checkPromoteLearner(seen, ID)] as const,
      ),
      ...[own, unknownMember].map((ID) => ['remove', { ID }, checkRemoveMember(seen, ID)] as const),
    ]
    const answers: unknown[] = []
    for (const [how, body] of changes) answers.push(JSON.parse((await change(how, body)).body))
    expect((await change('remove', { ID: learner })).status).toBe(200)
    expect(answers).toMatchObject(
      changes.map(([, , refusal]) => ({ code: refusal?.code, message: refusal?.message })),
    )
  },
}

const blockedByLearner: EtcdCheck = {
  name: 'a learner blocks the next server, which logs why and joins once the learner is removed through the gateway',
  check: async ({ first, second }) => {
    const unknownMember = 'https://10.0.0.199:2380'
    expect(
      (await callEtcdGateway(first, '/v3/cluster/member/add', { peerURLs: [unknownMember], isLearner: true }))
        .status,
    ).toBe(200)
    await configureEtcdServer(second, joinConfigFor(first))
    await second.must('systemctl start --no-block k3s')
    const logLine =
      'msg="Waiting for other members to finish joining etcd cluster: etcdserver: too many learner members in cluster"'
    await pollUntil('the words', async () => (await second.journal('k3s')).includes(logLine), TIMEOUT_MS)
    expect([await readK3sActiveState(second), await readEtcdHealth(first)]).toEqual([
      'activating',
      expect.stringMatching(/"true"/),
    ])
    const learner = (await readEtcdMembers(first)).find((member) => member.peerURLs.includes(unknownMember))
    expect(learner?.isLearner).toBe(true)
    expect((await callEtcdGateway(first, '/v3/cluster/member/remove', { ID: learner?.ID })).status).toBe(200)
    await pollUntil(
      'the second server is a member',
      async () => findEtcdMemberOfHost(await readEtcdMembers(first), second),
      TIMEOUT_MS,
    )
  },
}

const promoted: EtcdCheck = {
  name: "a learner that is promoted through a voter's gateway comes up with both roles",
  check: async ({ first, second }) => {
    const member = await promoteLearner(first, second)
    await waitUntilActive(second)
    expect(findEtcdMemberOfHost(await readEtcdMembers(second), second)?.ID).toBe(member.ID)
    await waitForReadyNode(second, second.name)
    const labels = await pollUntil('both roles', async () => {
      const found = (await findNode(first, second.name))?.metadata.labels
      return found?.['node-role.kubernetes.io/etcd'] !== undefined && found
    })
    expect(labels['node-role.kubernetes.io/control-plane']).toBe('true')
  },
}

const ORDER = [
  'msg="Managed etcd cluster not yet initialized"',
  'msg="Reconciling bootstrap data between datastore and disk"',
  'msg="Wrote kubeconfig /etc/rancher/k3s/k3s.yaml"',
  'msg="Adding member ',
  'msg="Connection to etcd is ready"',
  'msg="Saving cluster bootstrap data to datastore"',
  'msg="Bootstrap key already exists"',
  'msg="k3s is up and running"',
]

const order: EtcdCheck = {
  name: 'a joining server logs these lines in this order',
  check: async ({ second }) => {
    expect(findSubstringsInOrder(await second.journal('k3s'), ORDER)).toEqual(ORDER)
  },
}

const again: EtcdCheck = {
  name: 'the gateway refuses to promote a voter, and gives the reason',
  check: async ({ first, second }) => {
    const answer = await callEtcdGateway(first, '/v3/cluster/member/promote', {
      ID: findEtcdMemberOfHost(await readEtcdMembers(first), second)?.ID,
    })
    // etcd returns 400, or 412 before version 3.5.
    expect(answer.status).toBeGreaterThanOrEqual(400)
    expect(answer.body).toContain('etcdserver: can only promote a learner member')
  },
}

const shared: EtcdCheck = {
  name: 'all servers serve the same objects and use the same CAs',
  check: async ({ first, second }) => {
    await second.must('kubectl create configmap by-second -n default --from-literal=a=b')
    expect(await first.must('kubectl get configmap by-second -n default -o name')).toBe(
      'configmap/by-second\n',
    )
    const hash = 'sha256sum < /var/lib/rancher/k3s/server/tls/server-ca.crt'
    expect(await second.must(hash)).toBe(await first.must(hash))
    expect(await second.must('cat /var/lib/rancher/k3s/server/token')).toBe(
      await first.must('cat /var/lib/rancher/k3s/server/token'),
    )
  },
}

const byLeader: EtcdCheck = {
  name: 'the leader promotes a third server automatically',
  check: async ({ first, second, third }) => {
    await configureEtcdServer(third, joinConfigFor(second))
    await third.must('systemctl start k3s', { timeoutMs: TIMEOUT_MS })
    await waitForVoter(first, third)
    expect((await readEtcdMembers(first)).map((member) => member.isLearner)).toEqual([false, false, false])
    await waitForReadyNode(third, third.name)
  },
}

const duplicate: EtcdCheck = {
  name: "a joining server with a member's node name logs it, exits with code 0 and leaves the members unchanged",
  check: async ({ first, second, agent }) => {
    const before = await readEtcdMembers(first)
    await resetK3sHost(agent)
    await configureEtcdServer(agent, `${joinConfigFor(first)}\n`)
    await writeK3sConfigFile(agent, 'config.yaml.d/90-name.yaml', `node-name: ${second.name}\n`)
    const trial = await runK3sOnce(agent, { args: 'server', until: 'its end' })
    expect(trial.text).toContain(
      'msg="Shutdown request received: \\"etcd cluster join failed: duplicate node name found, please use a unique name for this node\\""',
    )
    expect([trial.running, trial.code]).toEqual([false, 0])
    expect(await readEtcdMembers(first)).toEqual(before)
    await resetK3sHost(agent)
  },
}

const different: EtcdCheck = {
  name: 'a joining server with a mismatched critical option names it, exits with code 1 and leaves the members unchanged',
  check: async ({ first, agent }) => {
    const before = await readEtcdMembers(first)
    await resetK3sHost(agent)
    await configureEtcdServer(agent, `${joinConfigFor(first)}\n`)
    await writeK3sConfigFile(agent, 'config.yaml.d/90-other.yaml', 'disable-helm-controller: false\n')
    const trial = await runK3sOnce(agent, { args: 'server', until: 'its end' })
    expect(trial.text).toContain(
      'level=warning msg="critical configuration mismatched: disable-helm-controller"',
    )
    expect(trial.text).toContain(
      'failed to validate server configuration: critical configuration value mismatch between servers"',
    )
    expect([trial.running, trial.code]).toEqual([false, 1])
    expect(await readEtcdMembers(first)).toEqual(before)
    await resetK3sHost(agent)
  },
}

const rejoined: EtcdCheck = {
  name: "a restarted server keeps its member and doesn't join again",
  check: async ({ first, second }) => {
    const before = await readEtcdMembers(first)
    const joins = async (): Promise<number> => (await second.journal('k3s')).split('Adding member ').length
    const joined = await joins()
    await second.must('systemctl restart k3s', { timeoutMs: TIMEOUT_MS })
    expect(await readEtcdMembers(first)).toEqual(before)
    expect(await joins()).toBe(joined)
  },
}

const agentJoins: EtcdCheck = {
  name: 'an agent joins through any server',
  check: async ({ first, second, agent }) => {
    await writeK3sConfigFile(agent, 'agent-token', `${K3S_TOKEN_SECRETS.agent}\n`)
    await writeK3sConfigFile(
      agent,
      'config.yaml',
      `token-file: /etc/rancher/k3s/agent-token\nserver: https://${second.address}:6443\nnode-ip: ${agent.address}\nflannel-iface: eth0\n`,
    )
    await agent.writeFile('/etc/systemd/system/k3s-agent.service', k3sUnitText('agent'))
    await agent.must('systemctl daemon-reload && systemctl start k3s-agent', { timeoutMs: TIMEOUT_MS })
    await waitForReadyNode(first, agent.name)
    const state = '/var/lib/rancher/k3s/agent/etc/k3s-agent-load-balancer.json'
    await pollUntil(
      'it knows every server',
      async () => (await agent.readFile(state)).includes(`${first.address}:6443`),
      TIMEOUT_MS,
    )
  },
}

const power: EtcdCheck = {
  name: 'when one of three servers loses power, the others elect a leader and accept writes, and it returns as the same member',
  check: async ({ first, second, third }) => {
    for (const host of [first, second, third]) await host.must('systemctl enable -q k3s')
    const before = await readEtcdMembers(second)
    await first.powerCut()
    const wrote = async (): Promise<boolean> =>
      (await second.sh('timeout 10 kubectl create configmap without-first -n default --from-literal=a=b'))
        .code === 0
    await pollUntil('a write', wrote, TIMEOUT_MS)
    const status = await readEtcdStatus(third)
    await pollUntil(
      '/readyz',
      async () => (await third.sh('timeout 10 kubectl get --raw /readyz')).stdout === 'ok',
      TIMEOUT_MS,
    )
    expect([before.map((member) => member.ID), status.leader]).toEqual([
      expect.arrayContaining([status.leader]),
      expect.not.stringMatching(`^(0|${findEtcdMemberOfHost(before, first)?.ID})$`),
    ])
    expect(await readEtcdHealth(third)).toMatch(/"true"/)
    expect(await readK3sActiveState(second)).toBe('active')
    await first.boot()
    await waitUntilActive(first)
    expect(await readEtcdMembers(first)).toEqual(before)
    expect(await first.must('kubectl get configmap without-first -n default -o name')).toBe(
      'configmap/without-first\n',
    )
  },
}

const noQuorum: EtcdCheck = {
  name: 'with two of three servers off, the third reports unhealthy on 2381 and /readyz and accepts no writes',
  check: async ({ first, second, third }) => {
    await Promise.all([first.powerCut(), second.powerCut()])
    await pollUntil('bad health', async () => !(await readEtcdHealth(third)).includes('"true"'), TIMEOUT_MS)
    expect((await third.sh('timeout 10 kubectl get --raw /readyz')).code).not.toBe(0)
    expect(
      (await third.sh('timeout 10 kubectl create configmap without-quorum -n default --from-literal=a=b'))
        .code,
    ).not.toBe(0)
    await Promise.all([first.boot(), second.boot()])
    for (const host of [first, second, third]) await waitUntilActive(host)
    await pollUntil('good health', async () => (await readEtcdHealth(third)).includes('"true"'), TIMEOUT_MS)
  },
}

/** Checks the behaviour that Drover relies on when more servers join an etcd cluster. */
export const etcdJoinChecks: EtcdCheckGroup = {
  title: 'additional servers on etcd',
  facts: [
    refusals,
    blockedByLearner,
    promoted,
    order,
    again,
    shared,
    byLeader,
    different,
    duplicate,
    rejoined,
    agentJoins,
    power,
    noQuorum,
  ],
}

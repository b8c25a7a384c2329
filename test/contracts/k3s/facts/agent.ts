import { expect } from 'vitest'
import { curl } from '../curl.ts'
import { findSubstringsInOrder } from '../find-in-order.ts'
import { configureAgent } from '../install.ts'
import { findNode, waitForReadyNode } from '../nodes.ts'
import type { K3sCheckGroup, K3sCheck, K3sTestHosts } from '../site.ts'
import { assertNeverHappens, pollUntil } from '../poll.ts'

const joined: K3sCheck = {
  name: 'systemctl start returns when the agent is up; its Node is registered then and Ready soon',
  check: async ({ server, agent: k3sAgentChecks }) => {
    expect(await k3sAgentChecks.must('systemctl is-active k3s-agent')).toBe('active\n')
    expect(await findNode(server, k3sAgentChecks.name)).toBeDefined()
    const node = await waitForReadyNode(server, k3sAgentChecks.name)
    expect(node.metadata.labels).toMatchObject({ tier: 'web', gpu: 'true' })
    expect(Object.keys(node.metadata.labels).filter((label) => label.startsWith('node-role.'))).toEqual([])
    const resolved = await pollUntil('the first taints are gone', async () => {
      const found = await findNode(server, k3sAgentChecks.name)
      return found !== undefined && found.spec.taints.length < 2 && found
    })
    expect(resolved.spec.taints).toEqual([{ key: 'dedicated', value: 'web', effect: 'NoSchedule' }])
  },
}

const ORDER = [
  'level=info msg="Starting k3s agent v1.36.2+k3s1 (',
  'msg="Running load balancer k3s-agent-load-balancer 127.0.0.1:6444 -> [] [default: ',
  'level=warning msg="Cluster CA certificate is not trusted by the host CA bundle, but the token does not include a CA hash.',
  'msg="Got apiserver addresses from supervisor: [',
  'level=info msg="k3s agent is up and running"',
  'Started k3s-agent.service',
]

const order: K3sCheck = {
  name: 'the agent logs these lines in this order',
  check: async ({ agent: k3sAgentChecks }) => {
    expect(findSubstringsInOrder(await k3sAgentChecks.journal('k3s-agent'), ORDER)).toEqual(ORDER)
  },
}

const balancer: K3sCheck = {
  name: 'loopback port 6444 forwards to the server, and the kubelet responds on 10248',
  check: async ({ server, agent: k3sAgentChecks }) => {
    const here = await curl(k3sAgentChecks, 'https://127.0.0.1:6444/cacerts')
    expect(here).toEqual(await curl(server, 'https://127.0.0.1:6443/cacerts'))
    expect(await curl(k3sAgentChecks, 'http://127.0.0.1:10248/healthz')).toEqual({ status: 200, body: 'ok' })
    expect(
      await k3sAgentChecks.readFile('/var/lib/rancher/k3s/agent/etc/k3s-agent-load-balancer.json'),
    ).toContain(`${server.address}:6443`)
  },
}

const files: K3sCheck = {
  name: 'an agent has its certificates below agent/, a node password, and no server/ folder',
  check: async ({ agent: k3sAgentChecks }) => {
    await k3sAgentChecks.must(
      'cd /var/lib/rancher/k3s && test -f agent/client-kubelet.crt && test -f agent/client-kubelet.key && ! test -e server',
    )
    expect(
      await k3sAgentChecks.must(
        'stat -c %a /etc/rancher/node/password /var/lib/rancher/k3s/agent/client-kubelet.key',
      ),
    ).toBe('600\n600\n')
  },
}

const secret: K3sCheck = {
  name: 'the server keeps a node password secret for each node',
  check: async ({ server, agent: k3sAgentChecks }) => {
    const answer = await curl(
      server,
      `https://127.0.0.1:6443/api/v1/namespaces/kube-system/secrets/${k3sAgentChecks.name}.node-password.k3s`,
      { admin: true },
    )
    expect(answer.status).toBe(200)
    expect(answer.body).toMatch(/"hash":/)
  },
}

const noKubectl: K3sCheck = {
  name: 'kubectl on an agent has no cluster: exit code 1',
  check: async ({ agent: k3sAgentChecks }) => {
    const result = await k3sAgentChecks.exec(['k3s', 'kubectl', 'get', 'nodes'])
    expect(result.code).toBe(1)
    expect(result.stderr).toContain(
      'The connection to the server localhost:8080 was refused - did you specify the right host or port?',
    )
  },
}

const merged: K3sCheck = {
  name: 'a restart merges changed and added labels; a dropped label and a dropped taint stay',
  check: async (site) => {
    const { agent: k3sAgentChecks, server } = site
    const text = (await k3sAgentChecks.readFile('/etc/rancher/k3s/config.yaml'))
      .replace('tier=web, gpu=true', 'tier=db, added=1')
      .replace(/^node-taint:.*\n/m, '')
    await k3sAgentChecks.writeFile('/etc/rancher/k3s/config.yaml', text, 0o600)
    await k3sAgentChecks.must('systemctl restart k3s-agent')
    const node = await pollUntil('the changed label', async () => {
      const found = await findNode(server, k3sAgentChecks.name)
      return found?.metadata.labels['tier'] === 'db' && found
    })
    expect(node.metadata.labels).toMatchObject({ tier: 'db', added: '1', gpu: 'true' })
    expect(node.spec.taints).toEqual([{ key: 'dedicated', value: 'web', effect: 'NoSchedule' }])
  },
}

const commandLine: K3sCheck = {
  name: 'a list on the command line adds to the list of the files',
  check: async ({ agent: k3sAgentChecks, server }) => {
    await k3sAgentChecks.must(
      "sed -i 's|k3s agent|k3s agent --node-label cli=1|' /etc/systemd/system/k3s-agent.service && systemctl daemon-reload",
    )
    await k3sAgentChecks.must(
      'sed -i "s/added=1/only-in-file=1/" /etc/rancher/k3s/config.yaml && systemctl restart k3s-agent',
    )
    const node = await pollUntil('the label of the command line', async () => {
      const found = await findNode(server, k3sAgentChecks.name)
      return found?.metadata.labels['cli'] === '1' && found
    })
    expect(node.metadata.labels['only-in-file']).toBe('1')
  },
}

const deleted: K3sCheck = {
  name: 'a Node that is deleted while its agent runs stays absent until the agent restarts',
  check: async ({ agent: k3sAgentChecks, server }) => {
    const before = await waitForReadyNode(server, k3sAgentChecks.name)
    // The kubelet updates its Node every ten seconds, so watch for slightly longer than that.
    const staysAway = (): Promise<boolean> =>
      assertNeverHappens('the Node comes back', () => findNode(server, k3sAgentChecks.name), 12_000).then(
        () => true,
        () => false,
      )
    const remove = async (): Promise<boolean> => {
      const output = await server.must(`kubectl delete node ${k3sAgentChecks.name}`)
      expect(output).toMatch(new RegExp(`^node "${k3sAgentChecks.name}" deleted`))
      return staysAway()
    }
    // A kubelet that has just restarted may still be about to register, so try twice.
    expect((await remove()) || (await remove())).toBe(true)
    await k3sAgentChecks.must('systemctl restart k3s-agent')
    expect((await waitForReadyNode(server, k3sAgentChecks.name)).metadata.uid).not.toBe(before.metadata.uid)
  },
}

const lostPassword: K3sCheck = {
  name: 'an agent that lost its node password is rejected until its Node is deleted',
  check: async ({ agent: k3sAgentChecks, server }) => {
    await k3sAgentChecks.must(
      'systemctl stop k3s-agent && rm /etc/rancher/node/password /var/lib/rancher/k3s/agent/client-kubelet.* && systemctl start --no-block k3s-agent',
    )
    const text =
      "Waiting to retrieve agent configuration; server is not ready: /var/lib/rancher/k3s/agent/serving-kubelet.crt: Node password rejected, duplicate hostname or contents of '/etc/rancher/node/password' may not match server node-passwd entry, try enabling a unique node name with the --with-node-id flag"
    await pollUntil('the refusal', async () => (await k3sAgentChecks.journal('k3s-agent')).includes(text))
    expect((await k3sAgentChecks.exec(['systemctl', 'is-active', 'k3s-agent'])).stdout).toBe('activating\n')
    expect(await server.must(`kubectl delete node ${k3sAgentChecks.name}`)).toMatch(
      new RegExp(`^node "${k3sAgentChecks.name}" deleted`),
    )
    await pollUntil(
      'the agent is up',
      async () => (await k3sAgentChecks.exec(['systemctl', 'is-active', 'k3s-agent'])).stdout === 'active\n',
    )
    await waitForReadyNode(server, k3sAgentChecks.name)
  },
}

const prepare = async (site: K3sTestHosts): Promise<void> => {
  await configureAgent(site)
  await site.agent.must('systemctl daemon-reload && systemctl start k3s-agent', { timeoutMs: 120_000 })
}

/** Checks how a k3s agent joins, which files it writes, and how it restarts. */
export const k3sAgentChecks: K3sCheckGroup = {
  title: 'an agent',
  prepare,
  facts: [joined, order, balancer, files, secret, noKubectl, merged, commandLine, deleted, lostPassword],
}

import { expect } from 'vitest'
import type { Host } from '../../../lab/host.ts'
import { curl } from '../curl.ts'
import { configureAgent, writeK3sConfigFile } from '../install.ts'
import { waitForReadyNode } from '../nodes.ts'
import { type K3sCheckGroup, type K3sCheck, K3S_TOKEN_SECRETS, type K3sTestHosts } from '../site.ts'
import { pollUntil } from '../poll.ts'

const SERVER_DIR = '/var/lib/rancher/k3s/server'
const WRONG_CA_HASH = `K10${'a'.repeat(64)}`
const UNPINNED = 'the token does not include a CA hash'
const MISMATCH = `token CA hash does not match the Cluster CA certificate hash: ${'a'.repeat(64)} != `

const restart = (host: Host, unit: string): Promise<string> =>
  host.must(`systemctl restart ${unit}`, { timeoutMs: 180_000 })

/** Counts how often a text appears in the k3s agent's journal. */
const countInAgentLog = async ({ agent }: K3sTestHosts, words: string): Promise<number> =>
  (await agent.journal('k3s-agent')).split(words).length - 1

const readStoredTokens = (server: Host): Promise<string> =>
  server.must(`cat ${SERVER_DIR}/token ${SERVER_DIR}/agent-token && sort ${SERVER_DIR}/cred/passwd`)

const onServer: K3sCheck = {
  name: "a server accepts both of its tokens in the secure form as unchanged, even with another CA's hash",
  check: async ({ server }) => {
    const before = await readStoredTokens(server)
    const [hash = ''] = before.split('::')
    for (const form of [hash, WRONG_CA_HASH]) {
      await writeK3sConfigFile(server, 'server-token', `${form}::server:${K3S_TOKEN_SECRETS.server}\n`)
      await writeK3sConfigFile(server, 'agent-token', `${form}::node:${K3S_TOKEN_SECRETS.agent}\n`)
      await restart(server, 'k3s')
      expect(await readStoredTokens(server)).toBe(before)
      const url = 'https://127.0.0.1:6443/v1-k3s/config'
      await pollUntil(
        'the token of agents is taken',
        async () => (await curl(server, url, { user: `node:${K3S_TOKEN_SECRETS.agent}` })).status === 200,
      )
    }
    await writeK3sConfigFile(server, 'server-token', `${K3S_TOKEN_SECRETS.server}\n`)
    await writeK3sConfigFile(server, 'agent-token', `${K3S_TOKEN_SECRETS.agent}\n`)
    await restart(server, 'k3s')
    expect(await readStoredTokens(server)).toBe(before)
  },
}

const onAgent: K3sCheck = {
  name: "an agent with the server's CA hash in its token joins without the warning about a missing hash",
  check: async (site) => {
    const { server, agent } = site
    await writeK3sConfigFile(agent, 'agent-token', await server.must(`cat ${SERVER_DIR}/agent-token`))
    const before = await countInAgentLog(site, UNPINNED)
    await restart(agent, 'k3s-agent')
    await waitForReadyNode(server, agent.name)
    expect([before > 0, await countInAgentLog(site, UNPINNED)]).toEqual([true, before])
  },
}

const atStart: K3sCheck = {
  name: 'an agent reads its token file only at startup, so with a wrong CA hash it retries until it is restarted with the right one',
  check: async (site) => {
    const { server, agent } = site
    await writeK3sConfigFile(agent, 'agent-token', `${WRONG_CA_HASH}::node:${K3S_TOKEN_SECRETS.agent}\n`)
    await waitForReadyNode(server, agent.name)
    expect(await countInAgentLog(site, MISMATCH)).toBe(0)
    await agent.must('systemctl restart --no-block k3s-agent')
    await pollUntil('it says so twice', async () => (await countInAgentLog(site, MISMATCH)) > 1)
    expect((await agent.exec(['systemctl', 'is-active', 'k3s-agent'])).stdout).toBe('activating\n')
    await writeK3sConfigFile(agent, 'agent-token', await server.must(`cat ${SERVER_DIR}/agent-token`))
    const before = await countInAgentLog(site, MISMATCH)
    await pollUntil(
      'it still asks for the other one',
      async () => (await countInAgentLog(site, MISMATCH)) > before + 1,
    )
    await restart(agent, 'k3s-agent')
    await waitForReadyNode(server, agent.name)
  },
}

const prepare = async (site: K3sTestHosts): Promise<void> => {
  await configureAgent(site)
  await site.agent.must('systemctl daemon-reload')
  await restart(site.agent, 'k3s-agent')
}

/** Checks how k3s handles tokens that contain the cluster's CA hash. */
export const secureTokenChecks: K3sCheckGroup = {
  title: 'tokens with a CA hash',
  prepare,
  facts: [onAgent, atStart, onServer],
}

import { expect } from 'vitest'
import type { Host } from '../../../lab/host.ts'
import { curl } from '../curl.ts'
import { configureAgent, writeConfig } from '../install.ts'
import { readyNode } from '../nodes.ts'
import { type Chapter, type Fact, SECRETS, type Site } from '../site.ts'
import { until } from '../until.ts'

const OWN = '/var/lib/rancher/k3s/server'
const WRONG = `K10${'a'.repeat(64)}`
const UNPINNED = 'the token does not include a CA hash'
const MISMATCH = `token CA hash does not match the Cluster CA certificate hash: ${'a'.repeat(64)} != `

const restart = (host: Host, unit: string): Promise<string> =>
  host.must(`systemctl restart ${unit}`, { timeoutMs: 180_000 })

/** Counts how often a text appears in the k3s agent's journal. */
const said = async ({ agent }: Site, words: string): Promise<number> =>
  (await agent.journal('k3s-agent')).split(words).length - 1

const kept = (server: Host): Promise<string> =>
  server.must(`cat ${OWN}/token ${OWN}/agent-token && sort ${OWN}/cred/passwd`)

const onServer: Fact = {
  name: 'a server takes both of its tokens in the secure form, also with the hash of another authority, for the same tokens',
  check: async ({ server }) => {
    const before = await kept(server)
    const [hash = ''] = before.split('::')
    for (const form of [hash, WRONG]) {
      await writeConfig(server, 'server-token', `${form}::server:${SECRETS.server}\n`)
      await writeConfig(server, 'agent-token', `${form}::node:${SECRETS.agent}\n`)
      await restart(server, 'k3s')
      expect(await kept(server)).toBe(before)
      const url = 'https://127.0.0.1:6443/v1-k3s/config'
      await until(
        'the token of agents is taken',
        async () => (await curl(server, url, { user: `node:${SECRETS.agent}` })).status === 200,
      )
    }
    await writeConfig(server, 'server-token', `${SECRETS.server}\n`)
    await writeConfig(server, 'agent-token', `${SECRETS.agent}\n`)
    await restart(server, 'k3s')
    expect(await kept(server)).toBe(before)
  },
}

const onAgent: Fact = {
  name: "an agent with the hash that its server's token has joins, and no longer says that it has none",
  check: async (site) => {
    const { server, agent } = site
    await writeConfig(agent, 'agent-token', await server.must(`cat ${OWN}/agent-token`))
    const before = await said(site, UNPINNED)
    await restart(agent, 'k3s-agent')
    await readyNode(server, agent.name)
    expect([before > 0, await said(site, UNPINNED)]).toEqual([true, before])
  },
}

const atStart: Fact = {
  name: 'an agent reads its token file when it starts: with another hash it then goes on asking, until it is started with the right one',
  check: async (site) => {
    const { server, agent } = site
    await writeConfig(agent, 'agent-token', `${WRONG}::node:${SECRETS.agent}\n`)
    await readyNode(server, agent.name)
    expect(await said(site, MISMATCH)).toBe(0)
    await agent.must('systemctl restart --no-block k3s-agent')
    await until('it says so twice', async () => (await said(site, MISMATCH)) > 1)
    expect((await agent.exec(['systemctl', 'is-active', 'k3s-agent'])).stdout).toBe('activating\n')
    await writeConfig(agent, 'agent-token', await server.must(`cat ${OWN}/agent-token`))
    const before = await said(site, MISMATCH)
    await until('it still asks for the other one', async () => (await said(site, MISMATCH)) > before + 1)
    await restart(agent, 'k3s-agent')
    await readyNode(server, agent.name)
  },
}

const prepare = async (site: Site): Promise<void> => {
  await configureAgent(site)
  await site.agent.must('systemctl daemon-reload')
  await restart(site.agent, 'k3s-agent')
}

/** Checks how k3s handles tokens that contain the cluster's CA hash. */
export const tokens: Chapter = { title: 'tokens with a hash', prepare, facts: [onAgent, atStart, onServer] }

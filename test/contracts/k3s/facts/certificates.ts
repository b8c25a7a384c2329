import { X509Certificate } from 'node:crypto'
import { expect } from 'vitest'
import type { Host } from '../../../lab/host.ts'
import { readyNode } from '../nodes.ts'
import type { Chapter, Fact } from '../site.ts'

const DATA = '/var/lib/rancher/k3s'
const OF_AGENT = ['kubelet', 'kube-proxy', 'k3s-controller'].map((name) => `--service ${name}`).join(' ')

type Seen = { readonly serial: string; readonly issuer: string }

const read = async (host: Host, file: string): Promise<Seen> => {
  const { serialNumber, issuer } = new X509Certificate(await host.must(`cat ${DATA}/${file}`))
  return { serial: serialNumber, issuer }
}

/**
 * Stops k3s, runs `k3s certificate rotate` and starts k3s again. Returns one certificate from before and
 * after.
 */
const rotate = async (
  host: Host,
  { unit, file, flags = '' }: { readonly unit: string; readonly file: string; readonly flags?: string },
): Promise<readonly [Seen, Seen]> => {
  const before = await read(host, file)
  await host.must(`systemctl stop ${unit} && k3s certificate rotate ${flags}`, { timeoutMs: 120_000 })
  await host.must(`systemctl start ${unit}`, { timeoutMs: 180_000 })
  return [before, await read(host, file)]
}

const ofServer: Fact = {
  name: 'a server that was stopped makes new ones at its next start, signed by the same authority',
  check: async ({ server }) => {
    const file = 'server/tls/serving-kube-apiserver.crt'
    const [before, after] = await rotate(server, { unit: 'k3s', file })
    expect(after.serial).not.toBe(before.serial)
    expect(after.issuer).toBe(before.issuer)
    await readyNode(server, server.name)
  },
}

const ofAgent: Fact = {
  name: 'an agent gets new ones from its server, where each service is named by a flag of its own',
  check: async ({ server, agent }) => {
    const file = 'agent/client-kubelet.crt'
    const [before, after] = await rotate(agent, { unit: 'k3s-agent', file, flags: OF_AGENT })
    expect(after.serial).not.toBe(before.serial)
    expect(after.issuer).toBe(before.issuer)
    await readyNode(server, agent.name)
  },
}

/** Checks how k3s certificates are rotated before they expire. */
export const certificates: Chapter = { title: 'new certificates', facts: [ofServer, ofAgent] }

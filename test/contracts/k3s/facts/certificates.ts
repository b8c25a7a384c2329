import { X509Certificate } from 'node:crypto'
import { expect } from 'vitest'
import type { Host } from '../../../lab/host.ts'
import { waitForReadyNode } from '../nodes.ts'
import type { K3sCheckGroup, K3sCheck } from '../site.ts'

const DATA = '/var/lib/rancher/k3s'
const AGENT_SERVICE_FLAGS = ['kubelet', 'kube-proxy', 'k3s-controller']
  .map((name) => `--service ${name}`)
  .join(' ')

type CertificateInfo = { readonly serial: string; readonly issuer: string }

const read = async (host: Host, file: string): Promise<CertificateInfo> => {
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
): Promise<readonly [CertificateInfo, CertificateInfo]> => {
  const before = await read(host, file)
  await host.must(`systemctl stop ${unit} && k3s certificate rotate ${flags}`, { timeoutMs: 120_000 })
  await host.must(`systemctl start ${unit}`, { timeoutMs: 180_000 })
  return [before, await read(host, file)]
}

const ofServer: K3sCheck = {
  name: 'a stopped server issues new certificates at its next start, signed by the same CA',
  check: async ({ server }) => {
    const file = 'server/tls/serving-kube-apiserver.crt'
    const [before, after] = await rotate(server, { unit: 'k3s', file })
    expect(after.serial).not.toBe(before.serial)
    expect(after.issuer).toBe(before.issuer)
    await waitForReadyNode(server, server.name)
  },
}

const ofAgent: K3sCheck = {
  name: 'an agent gets new certificates from its server when each service has its own --service flag',
  check: async ({ server, agent }) => {
    const file = 'agent/client-kubelet.crt'
    const [before, after] = await rotate(agent, { unit: 'k3s-agent', file, flags: AGENT_SERVICE_FLAGS })
    expect(after.serial).not.toBe(before.serial)
    expect(after.issuer).toBe(before.issuer)
    await waitForReadyNode(server, agent.name)
  },
}

/** Checks how k3s certificates are rotated before they expire. */
export const certificateRotationChecks: K3sCheckGroup = {
  title: 'certificate rotation',
  facts: [ofServer, ofAgent],
}

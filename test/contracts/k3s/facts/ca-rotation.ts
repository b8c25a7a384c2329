import { X509Certificate } from 'node:crypto'
import { expect } from 'vitest'
import { CA_FILE_STEMS } from '../../../../packages/agent/src/steps/restore/bootstrap-files.ts'
import {
  type CaBundle,
  createCrossSignedCa,
} from '../../../../packages/agent/src/steps/rotation/cross-signed-ca.ts'
import type { Host } from '../../../lab/host.ts'
import { curl } from '../curl.ts'
import { configureAgent, writeK3sConfigFile } from '../install.ts'
import { waitForReadyNode } from '../nodes.ts'
import type { K3sCheckGroup, K3sCheck, K3sTestHosts } from '../site.ts'
import { runK3sOnce } from '../run-k3s-once.ts'

const SERVER = '/var/lib/rancher/k3s/server'
const NEXT = '/var/lib/next-ca'

const restart = (host: Host, unit: string): Promise<string> =>
  host.must(`systemctl restart ${unit}`, { timeoutMs: 180_000 })

const served = async (server: Host): Promise<string> =>
  (await curl(server, 'https://127.0.0.1:6443/cacerts')).body.trim()

const currentCa = async (server: Host, name: string): Promise<CaBundle> => ({
  certificates: await server.must(`cat ${SERVER}/tls/${name}.crt`),
  keys: await server.must(`cat ${SERVER}/tls/${name}.key`),
})

/** Writes new CAs for k3s to rotate to. `old` returns the CA that signs each new one. */
const stage = async (server: Host, old: (name: string) => Promise<CaBundle>): Promise<string> => {
  await server.must(`rm -rf ${NEXT}; mkdir -p ${NEXT}/tls/etcd`)
  let served = ''
  for (const name of CA_FILE_STEMS) {
    const next = await createCrossSignedCa(await old(name), `k3s-${name.replace('/', '-')}`, Date.now())
    if (next === null) throw new Error(`no root of ${name}`)
    await server.writeFile(`${NEXT}/tls/${name}.crt`, next.certificates, 0o600)
    await server.writeFile(`${NEXT}/tls/${name}.key`, next.keys, 0o600)
    if (name === 'server-ca') served = next.certificates.trim()
  }
  return served
}

const rotate = (server: Host): ReturnType<Host['sh']> =>
  server.sh(`k3s certificate rotate-ca --path=${NEXT}`, { timeoutMs: 60_000 })

const taken: K3sCheck = {
  name: "new CAs that the old ones have signed are served after the next start, and the token has their root's hash",
  check: async ({ server }) => {
    const before = await served(server)
    const next = await stage(server, (name) => currentCa(server, name))
    for (const _ of ['once', 'again']) expect(await rotate(server)).toMatchObject({ code: 0 })
    expect(await served(server)).toBe(before)
    await restart(server, 'k3s')
    expect(await served(server)).toBe(next)
    const root = new X509Certificate(next.split(/(?<=-----END CERTIFICATE-----\n)/)[2] ?? '')
    const hash = root.fingerprint256.replaceAll(':', '').toLowerCase()
    expect(await server.must(`cat ${SERVER}/token`)).toContain(`K10${hash}::server:`)
  },
}

const refused: K3sCheck = {
  name: 'new CAs that an unrelated CA has signed are rejected',
  check: async ({ server }) => {
    const before = await served(server)
    const present = await currentCa(server, 'client-ca')
    await stage(server, async () => present)
    expect((await rotate(server)).code).not.toBe(0)
    await restart(server, 'k3s')
    expect(await served(server)).toBe(before)
  },
}

const newer: K3sCheck = {
  name: "a server doesn't start if a CA on disk is newer than its datastore's, and restores a missing one from the datastore",
  check: async ({ server }) => {
    const before = await served(server)
    const file = `${SERVER}/tls/server-ca.crt`
    await server.must(
      `systemctl stop k3s; cp ${SERVER}/tls/client-ca.crt ${file}; touch -d '1 minute' ${file}`,
    )
    const { code, text } = await runK3sOnce(server, { args: 'server', until: 'its end' })
    expect(code).toBe(1)
    expect(text).toContain(`${file} newer than datastore and could cause a cluster outage`)
    await server.must(`rm ${file}`)
    await restart(server, 'k3s')
    expect(await served(server)).toBe(before)
  },
}

const followed: K3sCheck = {
  name: "an agent whose token has the new root's hash reconnects",
  check: async ({ server, agent }) => {
    await writeK3sConfigFile(agent, 'agent-token', await server.must(`cat ${SERVER}/agent-token`))
    await restart(agent, 'k3s-agent')
    await waitForReadyNode(server, agent.name)
  },
}

const prepare = async (site: K3sTestHosts): Promise<void> => {
  await configureAgent(site)
  await site.agent.must('systemctl daemon-reload')
  await restart(site.agent, 'k3s-agent')
}

/** Checks how k3s handles CA rotation. */
export const caRotationChecks: K3sCheckGroup = {
  title: 'CA rotation',
  prepare,
  facts: [taken, refused, newer, followed],
}

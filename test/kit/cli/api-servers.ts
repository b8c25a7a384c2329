import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { createServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { onTestFinished, vi } from 'vitest'
import { clusterFolderOf, fleetFolderOf, saveMembers } from '../../../packages/cli/src/direct/known-fleet.ts'
import { saveAccess } from '../../../packages/cli/src/direct/kubectl-access.ts'
import { freePort } from '../free-port.ts'
import { createTestCa, type IssuedCertificate } from '../tls/test-ca.ts'
import { createFakeIo } from './fake-io.ts'

/**
 * A server of the Kubernetes API. `/readyz` answers with `status`, and with null nothing is answered.
 * `/watch` never ends, and other paths return the server's name.
 */
const startApiServer = async (name: string, tls: IssuedCertificate) => {
  const state = { status: 200 as number | null, nodes: [] as object[], pods: [] as object[] | null }
  const server = createServer(tls, ({ url = '' }, response) => {
    if (state.status === null) return
    if (url === '/watch') return void response.write(name)
    if (url.startsWith('/api/v1/nodes')) return void response.end(JSON.stringify({ items: state.nodes }))
    if (url.startsWith('/api/v1/pods')) return void response.end(JSON.stringify({ items: state.pods }))
    if (url.startsWith('/apis/apps/')) return void response.end('{"items":[]}')
    response.writeHead(url === '/readyz' ? state.status : 200).end(name)
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const url = `https://127.0.0.1:${String((server.address() as AddressInfo).port)}`
  onTestFinished(() => server.close().closeAllConnections())
  /** As after a power cut, its connections stay open and silent, and new ones fail. */
  const cutPower = (): void => {
    state.status = null
    ;(Object.getPrototypeOf(Object.getPrototypeOf(server)) as typeof server).close.call(server)
  }
  return { name, url, state, cutPower }
}

/** Gives the test a configuration folder of its own. */
export const useEmptyConfig = (): void => {
  const root = mkdtempSync(join(tmpdir(), 'drover-known-'))
  vi.stubEnv('DROVER_PROFILE', join(root, 'profile.json'))
  onTestFinished(() => {
    vi.unstubAllEnvs()
    rmSync(root, { recursive: true, force: true })
  })
}

/**
 * Starts three API servers, and saves them as a cluster of the fake profile that has a kubeconfig with
 * failover.
 */
export const startKnownCluster = async (name = 'home', expiresAt = Date.now() + 3_600_000) => {
  const ca = await createTestCa()
  const tls = await ca.issue('kubernetes')
  const user = await ca.issue('admin')
  const one = await startApiServer('one', tls)
  const two = await startApiServer('two', tls)
  const three = await startApiServer('three', tls)
  const folder = clusterFolderOf(fleetFolderOf(createFakeIo().profile()), name)
  saveMembers(
    folder,
    [one, two, three].map((server) => ({ name: server.name, isServer: true, urls: [server.url] })),
  )
  const renew = `drover kubeconfig ${name} --failover`
  const access = { port: await freePort(), ca: ca.pem, users: { [name]: { ...user, expiresAt, renew } } }
  const plugin = saveAccess(folder, access, ['/bin/sh', '-c', 'echo slow path', '/bin/sh'])
  return { folder, access, plugin, servers: [one, two, three] as const }
}

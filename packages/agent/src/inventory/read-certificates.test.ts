import { X509Certificate } from 'node:crypto'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { createServer, type Server } from 'node:tls'
import { k3sUnitFileOf } from '@drover/protocol'
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest'
import { newAuthority, signLeaf } from '../../../../test/kit/k3s-double/src/pki/certificates.ts'
import { newKey } from '../../../../test/kit/k3s-double/src/pki/keys.ts'
import type { CollectorContext } from './collector.ts'
import { readK3sCertificates } from './read-certificates.ts'

const CLOSED_PORT = 1

describe('readK3sCertificates', () => {
  let folder: string
  let server: Server
  let authority = ''
  let leaf = ''
  const expiryOf = (pem: string): number => new X509Certificate(pem).validToDate.getTime()
  const put = (file: string, text: string): void => {
    mkdirSync(dirname(join(folder, file)), { recursive: true })
    writeFileSync(join(folder, file), text)
  }
  /** Returns a host with these unit files, one of which is active. */
  const toolsOf = (units: readonly string[], active = units[0]): CollectorContext =>
    ({
      data: folder,
      host: {
        files: { has: async (path: string) => units.some((unit) => path.endsWith(`/${unit}.service`)) },
        units: { state: async (unit: string) => ({ active: unit === active ? 'active' : 'inactive' }) },
      },
    }) as unknown as CollectorContext
  const portOf = (): number => (server.address() as AddressInfo).port

  beforeAll(async () => {
    const [ca, key] = await Promise.all([newAuthority('k3s-server-ca'), newKey()])
    authority = ca.certificate
    leaf = await signLeaf(ca, { commonName: 'k3s', use: 'both', names: ['127.0.0.1'] }, key)
    server = createServer({ key: key.pem, cert: leaf })
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  })
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'drover-certificates-'))
    put('server/tls/client-admin.crt', leaf)
    put('server/tls/etcd/client.crt', leaf)
    put('server/tls/client-cloud-controller.crt', leaf) // Left over from an old k3s release and no longer used.
    put('server/tls/server-ca.crt', authority)
    put('agent/client-kubelet.crt', leaf)
    return () => rmSync(folder, { recursive: true })
  })
  afterAll(() => void server.close())

  it("reports the expiry of a server's leaf certificates, CAs and served certificate", async () => {
    expect(k3sUnitFileOf('server')).toMatch(/\/k3s\.service$/)
    expect(await readK3sCertificates(toolsOf(['k3s']), portOf())).toEqual({
      leaves: {
        'server/tls/client-admin.crt': expiryOf(leaf),
        'server/tls/etcd/client.crt': expiryOf(leaf),
        'agent/client-kubelet.crt': expiryOf(leaf),
      },
      authorities: { 'server/tls/server-ca.crt': expiryOf(authority) },
      served: expiryOf(leaf),
    })
  })

  it("the API server's certificate is flagged when the cluster's current CA didn't sign it", async () => {
    put('server/tls/server-ca.crt', (await newAuthority('k3s-server-ca')).certificate)
    expect(await readK3sCertificates(toolsOf(['k3s']), portOf())).toMatchObject({
      served: expiryOf(leaf),
      isOfOtherCa: true,
    })
  })

  it.each([[['k3s-agent']], [['k3s-agent', 'k3s']]])(
    'stale server certificates are ignored on a k3s agent whose systemd units are %j',
    async (units) => {
      expect(await readK3sCertificates(toolsOf(units), portOf())).toEqual({
        leaves: { 'agent/client-kubelet.crt': expiryOf(leaf) },
        authorities: {},
        served: null,
      })
    },
  )

  it('readK3sCertificates skips a half-written certificate file and an unreachable API port', async () => {
    put('server/tls/client-admin.crt', leaf.slice(0, 200))
    const certificates = await readK3sCertificates(toolsOf(['k3s']), CLOSED_PORT)
    expect(certificates.served).toBeNull()
    expect(Object.keys(certificates.leaves)).toEqual([
      'server/tls/etcd/client.crt',
      'agent/client-kubelet.crt',
    ])
  })

  it('reports no certificates on a host without k3s', async () => {
    expect(await readK3sCertificates(toolsOf([]), portOf())).toEqual({
      leaves: {},
      authorities: {},
      served: null,
    })
  })
})

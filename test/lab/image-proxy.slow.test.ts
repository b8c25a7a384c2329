import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { makeTestCertificate } from '../kit/cli/certificate.ts'
import { kubectl } from './drover/pods.ts'
import { openSite, type Site } from './drover/site.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

const PROGRAM = fileURLToPath(new URL('drover/proxied-registry.ts', import.meta.url))
const IMAGES = process.env['K3S_IMAGES'] ?? ''
const PORT = '3128'
/** A name that DNS can't resolve, so only the proxy can reach it. */
const REGISTRY = 'images.example'

const SPEC = `cluster: behind
k3s: { version: VERSION }
servers: { names: [one] }
options: { disable: [coredns, local-storage, metrics-server, servicelb, traefik] }
`

const POD = JSON.stringify({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'pulled' },
  spec: {
    containers: [
      {
        name: 'only',
        image: `${REGISTRY}/busybox:lab`,
        imagePullPolicy: 'Always',
        command: ['sleep', '1000'],
      },
    ],
  },
})

// Needs real k3s, because the fake k3s has no containerd.
describe.skipIf(skipOrFail() || IMAGES === '')(
  'a host that can reach registries only through a proxy',
  () => {
    let site: Site
    let proxyLog = ''
    beforeAll(async () => {
      site = await openSite({ name: 'behind', hosts: { one: 'server' } })
      const { keyPem, certificatePem } = await makeTestCertificate()
      const key = join(site.adminDir, 'registry.key')
      const certificate = join(site.adminDir, 'registry.crt')
      writeFileSync(key, keyPem, { mode: 0o600 })
      writeFileSync(certificate, certificatePem)
      const argv = [process.execPath, PROGRAM, join(IMAGES, 'busybox.tar'), key, certificate, PORT]
      const proxy = site.lab.stranger.spawn(argv, { stdio: ['ignore', 'pipe', 'inherit'] })
      proxy.stdout?.on('data', (data: Buffer) => (proxyLog += data.toString()))
      await until('the proxy', async () => (proxyLog.includes('listening') ? true : null))
    })
    afterAll(() => site.close())

    test("k3s pulls a pod's image through the proxy that is configured for the Drover agent", async () => {
      const { stranger, admin } = site.lab
      const host = site.lab.host('one')
      await host.writeFile(
        '/etc/drover/proxy.env',
        `HTTPS_PROXY=http://${stranger.address}:${PORT}\nHTTP_PROXY=\nNO_PROXY=${admin.address}\n`,
      )
      await host.must('mkdir -p /etc/rancher/k3s')
      const insecure = `configs:\n  ${REGISTRY}:\n    tls: { insecure_skip_verify: true }\n`
      await host.writeFile('/etc/rancher/k3s/registries.yaml', insecure)
      await site.must(['apply', '-f', site.spec('behind', SPEC), '--yes', '--wait'], { timeoutMs: 600_000 })
      await until('the default service account', async () =>
        (await host.sh('k3s kubectl get serviceaccount default')).code === 0 ? true : null,
      )
      await kubectl(host, ['apply', '-f', '-'], POD)
      await until('the pod to run', async () => {
        const phase = await kubectl(host, ['get', 'pod', 'pulled', '-o', 'jsonpath={.status.phase}'])
        return phase === 'Running' ? true : null
      })
      expect(proxyLog).toContain(`asked for ${REGISTRY}:443`)
    })
  },
)

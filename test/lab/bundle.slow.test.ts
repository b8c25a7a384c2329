import { spawn, spawnSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { zstdCompressSync } from 'node:zlib'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { certificatePair } from '../kit/tls/certificate-pair.ts'
import { type ExecResult, runCommand } from './command.ts'
import { addonFiles, canRunAddon, loadExampleSpec } from './drover/example-specs.ts'
import { kubectl } from './drover/pods.ts'
import { reachablePortsFrom, httpStatusAt } from './drover/port-probes.ts'
import { openSite, type Site } from './drover/site.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

const CLI = fileURLToPath(new URL('../../packages/cli/src/main.ts', import.meta.url))
const LONG_TIMEOUT = { timeoutMs: 900_000 }
const hasTools = ['helm', 'skopeo', 'docker-registry'].every(
  (tool) => spawnSync(tool, ['--help']).error === undefined,
)

/** Fake download servers that stand in for the Internet, all on this machine's loopback interface. */
type Origins = {
  readonly web: string
  readonly registry: string
  readonly env: Record<string, string>
  readonly close: () => void
}

/** Builds the files to serve: a k3s release that is identical for both architectures, and the Traefik chart. */
const filesOf = ({ k3s }: Site): ReadonlyMap<string, Buffer> => {
  const binary = readFileSync(k3s.path)
  const images = zstdCompressSync(readFileSync(addonFiles('', '.tar')[0] ?? ''))
  const files = new Map<string, Buffer>([
    ['k3s', binary],
    ['k3s-arm64', binary],
    ['traefik.tgz', readFileSync(addonFiles('traefik', '.tgz')[0] ?? '')],
  ])
  for (const arch of ['amd64', 'arm64']) {
    files.set(`k3s-airgap-images-${arch}.tar.zst`, images)
    const sums = [...files].map(
      ([name, bytes]) => `${createHash('sha256').update(bytes).digest('hex')}  ${name}\n`,
    )
    files.set(`sha256sum-${arch}.txt`, Buffer.from(sums.join('')))
  }
  return files
}

const openOrigins = async (site: Site): Promise<Origins> => {
  const pair = await certificatePair()
  const files = filesOf(site)
  const certificate = join(site.adminDir, 'origin.crt')
  const key = join(site.adminDir, 'origin.key')
  writeFileSync(certificate, pair.cert)
  writeFileSync(key, pair.key)
  const server = createServer(pair, ({ url = '' }, response) => {
    const bytes = files.get(url.slice(url.lastIndexOf('/') + 1))
    response.writeHead(bytes === undefined ? 404 : 200).end(bytes)
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const storage = { filesystem: { rootdirectory: join(site.adminDir, 'registry') } }
  const settings = site.spec(
    'registry',
    JSON.stringify({ version: '0.1', storage, http: { addr: '127.0.0.1:0', tls: { certificate, key } } }),
  )
  const child = spawn('docker-registry', ['serve', settings], { stdio: ['ignore', 'ignore', 'pipe'] })
  let log = ''
  child.stderr.on('data', (chunk: Buffer) => void (log += chunk.toString()))
  return {
    web: `https://127.0.0.1:${String((server.address() as AddressInfo).port)}`,
    registry: await until('the registry', () => /listening on ([\d.:]+)/.exec(log)?.[1] ?? null),
    env: { SSL_CERT_FILE: certificate, NODE_EXTRA_CA_CERTS: certificate },
    close: () => {
      child.kill()
      server.close()
    },
  }
}

describe.skipIf(skipOrFail() || !canRunAddon('traefik') || !hasTools)(
  'air-gapped install of the two-vps example from a bundle',
  () => {
    let site: Site
    let origins: Origins
    const folder = (): string => join(site.adminDir, 'usb')
    const bundle = async (chart: string, arch = 'amd64'): Promise<ExecResult> => {
      const { web, registry, env } = origins
      const example = await loadExampleSpec(site, 'two-vps', ['apps'])
      const traefik = {
        name: 'traefik',
        chart: `${web}/${chart}`,
        values: { image: { registry, tag: 'v3.7.1' } },
      }
      // Volume backups would add restic, whose pinned hash only its real release has.
      const spec = { ...example, volumeBackups: false, addons: [traefik, ...example.addons] }
      const file = site.spec('two-vps', JSON.stringify(spec))
      return runCommand(
        [process.execPath, CLI, 'bundle', '-f', file, '--to', folder(), '--from', web, '--arch', arch],
        {
          ...LONG_TIMEOUT,
          env,
        },
      )
    }

    beforeAll(async () => {
      site = await openSite({ name: 'bundle', hosts: { master: 'master', worker: 'worker' } })
      origins = await openOrigins(site)
      const from = `docker-archive:${addonFiles('traefik', '.tar')[0] ?? ''}`
      const to = `docker://${origins.registry}/traefik:v3.7.1`
      const { code, stderr } = await runCommand(['skopeo', 'copy', from, to], {
        ...LONG_TIMEOUT,
        env: origins.env,
      })
      if (code !== 0) throw new Error(stderr)
    })
    afterAll(async () => {
      await site.close()
      origins.close()
    })

    test('drover bundle reports a missing chart and an image for the wrong architecture', async () => {
      const none = await bundle('traefik-9.9.9.tgz')
      const other = await bundle('traefik.tgz', 'arm64')
      expect([none.code, none.stderr]).toEqual([1, expect.stringMatching(/traefik-9\.9\.9\.tgz.*404/s)])
      expect([other.code, other.stderr]).toEqual([1, expect.stringContaining('is only for amd64')])
    })

    test("planning the bundle's spec reports the missing chart until the bundle is imported", async () => {
      const made = await bundle('traefik.tgz')
      expect([made.code, made.stderr]).toEqual([0, expect.not.stringContaining('not included')])
      const { stdout } = await site.drover(['plan', '-f', join(folder(), 'two-vps.yaml')])
      expect(stdout).toContain("the chart of add-on traefik isn't in the coordinator's cache")
    })

    test('the bundle installs offline, with Traefik reachable on the worker but not on the server', async () => {
      origins.close()
      await site.must(['artifacts', 'import', folder()], LONG_TIMEOUT)
      await site.must(['apply', '-f', join(folder(), 'two-vps.yaml'), '--yes', '--wait'], LONG_TIMEOUT)
      const { stranger } = site.lab
      const master = site.lab.host('master')
      const worker = site.lab.host('worker')
      for (const scheme of ['http', 'https'])
        expect(await httpStatusAt(stranger, `${scheme}://${worker.address}/`)).toBe(404)
      expect(await reachablePortsFrom(stranger, master.address, [22, 80, 443, 6443])).toEqual([])
      expect(await kubectl(master, ['get', 'services', '-n', 'ingress', '-o', 'jsonpath={..type}'])).toBe(
        'ClusterIP',
      )
      expect(await kubectl(master, ['get', 'namespaces', '-o', 'name'])).toContain('namespace/apps')
    })
  },
)

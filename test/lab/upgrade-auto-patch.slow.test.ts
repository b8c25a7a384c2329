import type { ChildProcess } from 'node:child_process'
import { createHash } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { ClusterResponseSchema, k3sBinaryAssetName } from '@drover/protocol'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { nativeArch } from '../../scripts/package/arches.ts'
import { type K3sBinary, nextK3sBinary } from './drover/k3s-binary.ts'
import { listResources, openSite, type Site } from './drover/site.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

const LONG = { timeoutMs: 900_000 }
const HOUR_MS = 3_600_000
const PORT = 9080

/** Serves one release as a mirror does: its channel, its checksums and its binary. */
const MIRROR = `const [, version, sums, path] = process.argv
require('node:http').createServer(({ url }, response) => {
  if (url.startsWith('/channels/')) response.writeHead(302, { location: '/tag/' + version }).end()
  else if (!decodeURIComponent(url).includes(version)) response.writeHead(404).end()
  else if (url.endsWith('.txt')) response.end(sums)
  else require('node:fs').createReadStream(path).pipe(response)
}).listen(${String(PORT)})`

const clockOf = (time: number): string => new Date(time).toISOString().slice(11, 16)

describe.skipIf(skipOrFail())('patch releases by policy', () => {
  let site: Site
  let next: K3sBinary
  let mirror: ChildProcess | undefined
  const window = `${clockOf(Date.now() - HOUR_MS)}-${clockOf(Date.now() + 3 * HOUR_MS)}`

  beforeAll(async () => {
    site = await openSite({ name: 'auto-patch', hosts: { one: 'server' } })
    next = await nextK3sBinary(join(site.adminDir, 'next'), site.k3s)
    const sums = `${createHash('sha256').update(readFileSync(next.path)).digest('hex')}  ${k3sBinaryAssetName(nativeArch())}\n`
    mirror = site.lab.spawnAdmin([process.execPath, '-e', MIRROR, next.version, sums, next.path], {
      stdio: 'ignore',
    })
    await site.killCoordinator()
    const config = join(site.adminDir, 'coordinator/config.json')
    const base = (host: string): string => `"releaseBase": "http://${host}:${String(PORT)}",`
    writeFileSync(config, readFileSync(config, 'utf8').replace('{', `{${base('127.0.0.1')}`))
    await site.lab
      .host('one')
      .must(`sed -i '0,/{/s|{|{${base(site.lab.admin.address)}|' /etc/drover/agent.json`)
    await site.startCoordinator()
    await site.inventory('one')
  })
  afterAll(async () => {
    mirror?.kill()
    await site.close()
  })

  const apply = (autoPatch: string): Promise<string> => {
    const text = `cluster: patched
k3s: { version: VERSION }
servers: { names: [one] }
options: { disable: [coredns, local-storage, metrics-server, servicelb, traefik] }
upgrade: { window: '${window}', autoPatch: ${autoPatch} }
`
    return site.must(['apply', '-f', site.spec('patched', text), '--yes', '--wait'], LONG)
  }
  const untilState = (state: string) =>
    until(
      `the state ${state}`,
      async () => {
        const [cluster] = await listResources(site, 'clusters', ClusterResponseSchema)
        return cluster?.autoPatch?.state === state ? cluster.autoPatch : null
      },
      { limitMs: LONG.timeoutMs, everyMs: 3_000 },
    )
  const nodes = (): Promise<string> => site.lab.host('one').must('k3s kubectl get nodes')

  test('a release waits, is installed without an approval, and stays when the old file is applied', async () => {
    await until(
      'the host',
      async () => /"online": *true/.test(await site.must(['get', 'hosts', '-o', 'json'])) || null,
      { limitMs: 240_000 },
    )
    await apply('true')
    expect(await untilState('waiting')).toMatchObject({ version: next.version })
    await apply('{ after: 0h }')
    await untilState('current')
    expect(await nodes()).toContain(next.version)
    expect(await site.must(['get', 'runs', '-o', 'wide'])).toContain('upgrade.autoPatch in the spec')
    expect(await apply('{ after: 0h }')).toContain('Nothing to do')
  })

  test("a release that was rolled back isn't installed again", async () => {
    await apply('false')
    await apply('{ after: 0h }')
    expect(await untilState('skipped')).toMatchObject({ version: next.version })
    expect(await nodes()).toContain(site.k3s.version)
  })
})

import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { packEmptyImages } from './drover/image-archive.ts'
import {
  connectToLabInternet,
  type LabInternet,
  skipWithoutLabInternet,
  startLabInternet,
} from './drover/lab-internet.ts'
import { pushArchives, setRateLimited, startRegistry } from './drover/mock-registry.ts'
import { publishK3sAssets, setChannel } from './drover/mock-releases.ts'
import { dialTcp } from './drover/port-probes.ts'
import type { Host } from './host.ts'
import { type Lab, openLab } from './lab.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { separateHosts, slowDownOutside } from './slow-line.ts'

const VERSION = 'v1.36.2+k3s1'
const RELEASE = 'https://github.com/k3s-io/k3s/releases/download/v1.36.2%2Bk3s1'
const MANIFEST = 'https://registry-1.docker.io/v2/library/busybox/manifests/lab'

describe.skipIf(skipOrFail() || skipWithoutLabInternet('lab-internet'))("the lab's Internet", () => {
  let work: string
  let lab: Lab
  let internet: LabInternet
  let host: Host

  beforeAll(async () => {
    work = mkdtempSync(join(tmpdir(), 'drover-lab-internet-'))
    lab = await openLab({ name: `internet-${String(process.pid)}`, hosts: [{ name: 'one' }] })
    host = lab.host('one')
    internet = await startLabInternet(lab, { folder: join(work, 'internet') })
    await connectToLabInternet(internet)
  })
  afterAll(async () => {
    await lab.close()
    rmSync(work, { recursive: true })
  })

  test("a channel redirects to its release's page, and an unknown one is not found", async () => {
    setChannel(internet, 'stable', VERSION)
    const ask = (channel: string): Promise<string> =>
      host.must(
        `curl -so /dev/null -w '%{http_code} %{redirect_url}' https://update.k3s.io/v1-release/channels/${channel}`,
      )
    expect(await ask('stable')).toBe(`302 https://github.com/k3s-io/k3s/releases/tag/${VERSION}`)
    expect(await ask('v1.99')).toBe('404 ')
  })

  test("a release's files come from a second host, match their checksums, and can be resumed", async () => {
    publishK3sAssets(internet, { version: VERSION, arch: 'amd64' }, { k3s: Buffer.from('0123456789') })
    await host.writeFile('/root/k3s', '0123')
    const resume = `curl -fsSL -C - -o k3s -w '%{http_code} %{url_effective}' ${RELEASE}/k3s`
    expect(await host.must(resume)).toMatch(/^206 https:\/\/release-assets\.githubusercontent\.com\//)
    expect(await host.must(`curl -fsSL ${RELEASE}/sha256sum-amd64.txt | sha256sum -c`)).toBe('k3s: OK\n')
  })

  test("a name's IPv6 address never answers, for a host and for the admin machine", async () => {
    for (const from of [host, lab.admin]) {
      const { stdout } = await from.exec(['getent', 'ahostsv6', 'github.com'])
      const [address = ''] = stdout.split(' ')
      expect(address).toMatch(/^2001:db8:/)
      expect(await dialTcp(from, address, 443)).toBe('filtered')
    }
  })

  test("Docker Hub serves an archive's image, except while it is rate limited", async () => {
    await startRegistry(internet)
    await pushArchives(internet, [await packEmptyImages(work, ['busybox:lab'])])
    const accept = 'Accept: application/vnd.docker.distribution.manifest.v2+json'
    const status = (): Promise<string> =>
      host.must(`curl -so /dev/null -w '%{http_code}' -H '${accept}' ${MANIFEST}`)
    setRateLimited(internet, true)
    expect(await status()).toBe('429')
    setRateLimited(internet, false)
    expect(await status()).toBe('200')
    expect(internet.requests()).toContain(`429 GET ${MANIFEST}`)
  })

  test('a slow line loses some packets and delays all, also after the host has rebooted', async () => {
    await slowDownOutside(lab, { roundTripMs: 100, lossPercent: 10 })
    await separateHosts(lab, 200)
    await host.reboot()
    const summary = await host.must(`ping -q -c 200 -i 0.01 ${lab.stranger.address}`)
    expect(Number(/(\d+) received/.exec(summary)?.[1])).toBeLessThan(200)
    // Either line alone takes 100 ms. A busy machine can only add to this minimum.
    expect(Number(/ = ([\d.]+)\//.exec(summary)?.[1])).toBeGreaterThan(150)
  })
})

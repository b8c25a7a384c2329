import { existsSync } from 'node:fs'
import { DROVER_LAYOUT } from '@drover/protocol'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { type K3sBinary, nextK3sBinary } from './drover/k3s-binary.ts'
import { skipWithoutLabInternet } from './drover/lab-internet.ts'
import { setRateLimited } from './drover/mock-registry.ts'
import { countDownloads, publishK3s } from './drover/mock-releases.ts'
import { type OnlineQuickStart, openOnlineQuickStart } from './drover/online-quick-start.ts'
import { typeUp, upLineFor, waitUntilHealthy } from './guest/quick-start-tests.ts'
import { skipOrFail } from './skip-or-fail.ts'

const SCENARIO = 'shared-downloads'
const LONG = { timeout: 1_200_000 }
const POLL = { timeout: 400_000, interval: 3000 }
const hasNewImages = existsSync(`${process.env['K3S_NEXT_BIN'] ?? ''}-images.txt`)

const windowIn = (hours: number): string =>
  [hours, hours + 2].map((at) => new Date(Date.now() + at * 3_600_000).toISOString().slice(11, 16)).join('-')

describe.skipIf(skipOrFail() || skipWithoutLabInternet(SCENARIO))("a site's downloads of k3s", LONG, () => {
  let tour: OnlineQuickStart
  let next: K3sBinary

  beforeAll(async () => {
    tour = await openOnlineQuickStart({ name: 'downloads', hosts: [{ name: 'one' }, { name: 'two' }] })
    next = await nextK3sBinary(tour.internet.folder, tour.k3s)
    await tour.type(tour.blocks.install)
  }, LONG.timeout)
  afterAll(() => tour.close())

  const downloads = () => countDownloads(tour.internet.requests())
  const status = () => tour.type('drover status home || true')
  const applyWith = (upgrade: string, version = tour.k3s.version) =>
    tour.type(`{ sed -E 's/version: [^ ,}]+/version: ${version}/' home.yaml; echo 'upgrade: { ${upgrade} }'; } >next.yaml
      drover apply -f next.yaml --yes --wait`)
  const nodesOn = async ({ version }: K3sBinary) =>
    (await tour.type('kubectl get nodes || true')).split(version).length - 1
  /** A new coordinator asks the hosts at once, instead of after five minutes. */
  const restartCoordinator = () => tour.lab.host('one').must('systemctl restart drover-coordinator')

  test('drover up downloads k3s once for two hosts', async () => {
    await typeUp(
      tour,
      upLineFor(
        tour,
        tour.lab.hosts().map(({ address }) => `root@${address}`),
      ),
    )
    await waitUntilHealthy(tour)
    expect(downloads().k3s).toBe(1)
  })

  test('a full disk and a refused image are reported while the window is closed', async () => {
    const two = tour.lab.host('two')
    const images = '/var/lib/rancher/k3s/agent/images'
    await two.must(`mkdir -p ${images}; mount -t tmpfs -o size=10m small ${images}`)
    setRateLimited(tour.internet, true)
    publishK3s(tour.internet, next)
    await restartCoordinator()
    await waitUntilHealthy(tour)
    await applyWith(`window: ${windowIn(6)}, autoPatch: { after: 0h }`)
    await expect.poll(status, POLL).toMatch(/can't be prepared on two: .*images/)
    await expect
      .poll(status, POLL)
      .toMatch(hasNewImages ? /on one: \S+ can't be pulled[^]*429/ : /hosts ready: 1\/2/)
    await two.must(`umount ${images}`)
    setRateLimited(tour.internet, false)
  })

  test('the patch release is downloaded once, and the hosts stay on the old one', async () => {
    await restartCoordinator()
    await expect.poll(status, POLL).toContain('hosts ready: 2/2')
    expect([downloads().k3s, await nodesOn(tour.k3s)]).toEqual([2, 2])
  })

  test('the upgrade downloads nothing in its window, and leaves no prepared files', async () => {
    const before = downloads()
    await tour.lab.host('one').must('rm /var/lib/drover-coordinator/release-cache/*')
    await applyWith(`window: ${windowIn(-0.5)}, autoPatch: { after: 0h }`)
    await expect.poll(() => nodesOn(next), POLL).toBe(2)
    await expect.poll(status, POLL).toContain(`has none after k3s ${next.version}`)
    await waitUntilHealthy(tour)
    expect(downloads()).toEqual(before)
    for (const host of tour.lab.hosts()) await host.must(`test ! -e ${DROVER_LAYOUT.preparedRelease}`)
  })

  test("a rollback uses each host's previous binary", async () => {
    await tour.type(
      `rm ${tour.internet.folder}/www/github.com/k3s-io/k3s/releases/download/${tour.k3s.version}/k3s`,
    )
    await applyWith('autoPatch: false')
    expect(await nodesOn(tour.k3s)).toBe(2)
  })

  test('hosts without Internet access get the upgrade from the coordinator', async () => {
    for (const host of tour.lab.hosts())
      await host.must(`rm ${DROVER_LAYOUT.previousBinary}
        nft "table inet cut { chain output { type filter hook output priority 0
          meta skuid 0 ip daddr != 10.0.0.0/8 tcp dport 443 drop; }; }"
        ! curl -sm 2 https://github.com`)
    await applyWith('autoPatch: false', next.version)
    expect(await nodesOn(next)).toBe(2)
    await applyWith('autoPatch: false')
    for (const host of tour.lab.hosts())
      await host.must('nft delete table inet cut; rm -f /var/lib/drover-coordinator/release-cache/*')
  })

  test("the hosts download k3s themselves if the coordinator's packets to the Internet are dropped", async () => {
    const one = tour.lab.host('one')
    for (const host of tour.lab.hosts()) await host.must(`rm ${DROVER_LAYOUT.previousBinary}`)
    await one.must(`nft "table inet cut { chain output { type filter hook output priority 0
      meta skuid $(stat -c %u /proc/$(systemctl show -P MainPID drover-coordinator)) tcp dport 443 drop; }; }"`)
    const before = downloads().k3s
    await applyWith('autoPatch: false', next.version)
    expect([downloads().k3s - before, await nodesOn(next)]).toEqual([2, 2])
  })
})

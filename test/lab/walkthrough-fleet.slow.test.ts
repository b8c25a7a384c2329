import { appendFileSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { bootWithUserData, CLOUD_INIT_HOST } from './automation/cloud-init-host.ts'
import { BRIDGES } from './drover/drover-lab.ts'
import { trustLabInternet } from './drover/lab-internet.ts'
import { dialTcpOnce } from './drover/port-probes.ts'
import { putShopsBehindNat } from './drover/shops.ts'
import {
  IS_REAL_K3S,
  openWalkthrough,
  provideRestic,
  skipWalkthrough,
  type Walkthrough,
} from './drover/walkthrough.ts'

describe.skipIf(skipWalkthrough('fleet'))('the fleet walkthrough', { timeout: 1_800_000 }, () => {
  let reader: Walkthrough

  /** Boots a box from the image that the page describes. */
  const plugIn = async (shop: 1 | 2, name: string): Promise<void> => {
    const { lab, laptop, internet } = reader
    const nics = [{ bridge: `br${String(shop)}` }]
    const k3s = { node: !IS_REAL_K3S, k3sReal: IS_REAL_K3S, images: false }
    const box = await lab.addHost({ name, nics, ...k3s, ...CLOUD_INIT_HOST })
    await trustLabInternet(internet, box)
    await laptop.trust(box)
    const hostKey = await box.readFile('/etc/ssh/ssh_host_ed25519_key.pub')
    appendFileSync(join(laptop.home, '.ssh/known_hosts'), `${name}.drover ${hostKey}`)
    await bootWithUserData(box, readFileSync(join(laptop.home, 'fleet/user-data.yaml'), 'utf8'))
  }

  beforeAll(async () => {
    reader = await openWalkthrough({
      page: 'fleet.md',
      name: 'fleet',
      hosts: [{ name: 'office' }],
      bridges: BRIDGES,
      records: { 'drover.example.com': '10.0.0.11' },
    })
    await putShopsBehindNat(reader.lab)
  }, 1_200_000)
  afterAll(() => reader.close())

  test('two boxes behind NAT enrol by themselves, and get their clusters from the template', async () => {
    await reader.follow('1. Install the command')
    await reader.follow('2. Set up the coordinator')
    await provideRestic(reader)
    await reader.follow('3. Write the template')
    await reader.follow('4. Prepare the image')
    await Promise.all([plugIn(1, 'box-1'), plugIn(2, 'box-2')])
    await reader.follow('5. Admit the first boxes')
    expect(await dialTcpOnce(reader.lab.admin, reader.lab.host('box-1').address, 6443)).not.toBe('open')
  })

  test.runIf(IS_REAL_K3S)('kubectl and ssh reach a box', async () => {
    expect(await reader.follow('6. Reach a box')).toContain('shop 1 sold a coffee')
  })

  test('a change reaches a box that was off', async () => {
    await reader.lab.host('box-2').powerCut()
    await reader.follow('7. Change all boxes')
    await reader.lab.host('box-2').boot()
    expect(await reader.follow('8. Watch the last box catch up')).toContain('current')
  })

  test.runIf(IS_REAL_K3S)("a new box gets a dead one's cluster and the data of its volume", async () => {
    await reader.follow('9. Back up a box')
    await reader.lab.host('box-1').powerCut()
    await plugIn(1, 'box-3')
    expect(await reader.follow('10. Replace a dead box')).toContain('coffee')
    expect(reader.remainingSections()).toEqual([])
  })
})

import { EMPTY_MANIFEST, textDigest } from '@drover/protocol'
import { describe, expect, it, onTestFinished } from 'vitest'
import { enableInspections } from '../../kit/coordinator/inspecting-host.ts'
import { edgeSpecOf, ManyClusters, rolloutIdIn } from '../../kit/coordinator/many-clusters.ts'
import {
  copyDatabaseManually,
  restartAsTakeover,
  restoreDatabaseBackup,
} from '../../kit/coordinator/restore-backup.ts'
import {
  applyTemplate,
  createShops,
  must,
  reconnectAll,
  SHOP_TEMPLATE,
  untilCurrent,
} from '../../kit/coordinator/template-fleet.ts'

const MANAGED = `addons:
  - name: till
    manifest: "{ apiVersion: v1, kind: ConfigMap, metadata: { name: till } }"
`
const HANDED_OVER = 'addons: [{ name: till, managed: false }]\n'
const NO_WAVE_WAIT = ['--wave-wait', '0']
const REFUSED = {
  code: 3,
  out: expect.stringContaining("the hand-over of add-on till hasn't reached edge-2,") as string,
}

const clustersWithFile = (fleet: ManyClusters) =>
  fleet.sites.filter(({ host }) => 'till' in host.facts.manifests).map(({ name }) => name)

/** k3s deletes the objects of a manifest that is emptied. */
const clustersThatDeletedObjects = (fleet: ManyClusters) =>
  fleet.sites
    .filter(({ host }) => JSON.stringify(host.ledger).includes(textDigest(EMPTY_MANIFEST)))
    .map(({ name }) => name)

const reportNoClaims = ({ coordinator, sites }: ManyClusters): void => {
  for (const { host } of sites.filter((site) => coordinator.hub.session(site.host.id) !== undefined))
    enableInspections(coordinator, host.id, (topic) =>
      topic === 'claim-holders' ? { claims: [] } : new Error('not simulated'),
    )
}

describe('a template that hands an add-on over while a box is offline', () => {
  const handOver = async (addons = HANDED_OVER) => {
    const fleet = await createShops(2, { text: SHOP_TEMPLATE + MANAGED })
    await fleet.disconnect('edge-2')
    const rollout = rolloutIdIn(await applyTemplate(fleet, SHOP_TEMPLATE + addons, '--wait'))
    expect(clustersWithFile(fleet)).toEqual(['edge-2'])
    return { fleet, rollout }
  }

  it('must keep the entry until that box has caught up, also through a takeover', async () => {
    const { fleet, rollout } = await handOver()
    expect(await applyTemplate(fleet, SHOP_TEMPLATE)).toMatchObject(REFUSED)

    await restartAsTakeover(fleet)
    await reconnectAll(fleet)
    await must(fleet, 'recovery', 'confirm', '--yes')
    expect(await applyTemplate(fleet, SHOP_TEMPLATE)).toMatchObject(REFUSED)
    await must(fleet, 'rollout', 'resume', rollout)
    await untilCurrent(fleet, 2)
    expect(await applyTemplate(fleet, SHOP_TEMPLATE, '--wait')).toMatchObject({ code: 0 })
    expect(clustersWithFile(fleet)).toEqual([])
    expect(clustersThatDeletedObjects(fleet)).toEqual([])
  })

  it.each([HANDED_OVER, 'addons: [{ name: "${label:app:-till}", managed: "${label:own:-false}" }]\n'])(
    'must keep the entry after its rollout is cancelled: %j',
    async (addons) => {
      const { fleet, rollout } = await handOver(addons)
      await must(fleet, 'rollout', 'cancel', rollout)
      expect(await applyTemplate(fleet, SHOP_TEMPLATE)).toMatchObject(REFUSED)
    },
  )

  it('must keep the entry after the template is deleted', async () => {
    const { fleet } = await handOver()
    await must(fleet, 'delete', 'template', 'shops', '--yes')
    expect(await applyTemplate(fleet, SHOP_TEMPLATE)).toMatchObject(REFUSED)
  })

  it('can take the add-on back, and then remove it with its objects', async () => {
    const { fleet } = await handOver()
    expect(await applyTemplate(fleet, SHOP_TEMPLATE + MANAGED, '--wait')).toMatchObject({ code: 0 })
    reportNoClaims(fleet)
    expect(await applyTemplate(fleet, SHOP_TEMPLATE, '--wait')).toMatchObject({ code: 0 })
    expect(clustersThatDeletedObjects(fleet)).toEqual(['edge-1'])
  })
})

describe('a folder of specs that hands an add-on over', () => {
  const applyAll = (fleet: ManyClusters, addons: string) => {
    fleet.writeSpecs(addons)
    return fleet.apply(...NO_WAVE_WAIT, '--wait')
  }
  const createClusters = async () => {
    const fleet = await ManyClusters.create(2)
    onTestFinished(() => fleet.coordinator.remove())
    expect(await applyAll(fleet, MANAGED)).toMatchObject({ code: 0 })
    return fleet
  }

  it('must keep the entry of a cluster that is waiting for its turn, and so must its single spec', async () => {
    const fleet = await createClusters()
    await fleet.disconnect('edge-2')
    const rollout = rolloutIdIn(await applyAll(fleet, HANDED_OVER))
    expect(await applyAll(fleet, '')).toMatchObject(REFUSED)
    const file = fleet.write('edge-2.yaml', edgeSpecOf('edge-2'))
    expect(await fleet.cli(['apply', '-f', file, '--yes'])).toMatchObject(REFUSED)

    await fleet.connect('edge-2')
    await fleet.until(rollout, ({ state }) => state === 'done')
    expect(await applyAll(fleet, '')).toMatchObject({ code: 0 })
    expect(clustersThatDeletedObjects(fleet)).toEqual([])
  })

  it("isn't undone by restoring an earlier database, and its entry can then be removed", async () => {
    const fleet = await createClusters()
    const backup = await copyDatabaseManually(fleet)
    await applyAll(fleet, HANDED_OVER)
    await restoreDatabaseBackup(fleet, backup)
    await reconnectAll(fleet)
    await fleet.step()
    await must(fleet, 'recovery', 'confirm', '--yes')
    for (let step = 0; step < 4; step += 1) await fleet.step(600_000)
    expect(clustersWithFile(fleet)).toEqual([])

    reportNoClaims(fleet)
    expect(await applyAll(fleet, '')).toMatchObject({ code: 0 })
    expect(clustersThatDeletedObjects(fleet)).toEqual([])
  })
})

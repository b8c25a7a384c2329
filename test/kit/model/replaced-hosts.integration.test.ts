import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest'
import { applyChanges } from '../../../packages/coordinator/src/fleet/state/apply-changes.ts'
import { boot, type Machine } from './machine.ts'
import { ModelSite } from './site.ts'
import { MINUTE } from './specs.ts'

describe('a server that a restore has replaced', { timeout: 120_000 }, () => {
  let template: ModelSite
  let site: ModelSite
  let old: Machine
  beforeAll(async () => void (template = await ModelSite.createTemplate()), 120_000)
  afterAll(() => template.removeTemplate())

  beforeEach(async () => {
    site = await template.copy()
    // A single host would have nobody to test its new firewall rules.
    const spec = site.specOf('edge', { change: 100 }).replace(/^firewall:.*/m, 'firewall: false')
    await site.must('apply', '-f', site.writeSpec('edge', spec), '--yes', '--wait')
    await site.must('snapshot', 'create', 'edge', '--wait')
    await site.pass(5 * MINUTE)
    old = Object.assign(site.siteOf('edge').machines[0], { power: 'off' })
    await site.pass(5 * MINUTE)
    await site.must(...'restore edge --latest --onto edge-2 --confirm edge --wait'.split(' '))
  }, 120_000)
  afterEach(() => site.remove())

  it('is stopped when it boots, and stays so after a reboot', async () => {
    const steps = old.ledger.length
    for (let boots = 0; boots < 2; boots += 1) {
      old.power = 'off'
      await site.pass(MINUTE)
      boot(old, site.now)
      await site.pass(MINUTE)
      expect(old.facts.k3s?.state).toBe('stopped')
    }
    const sent = old.ledger.slice(steps).filter(({ kind }) => kind.startsWith('k3s.'))
    expect(sent).toMatchObject([{ kind: 'k3s.set-aside' }])
  })

  it('keeps running and alerts if an earlier release has planned the restore', async () => {
    const clusters = [...site.state.clusters.values()].map(
      ({ resolved: { lost: _lost, ...resolved }, ...rest }) => ({ ...rest, resolved }),
    )
    applyChanges(site.state, { clusters })
    await site.pass(10 * MINUTE)
    boot(old, site.now)
    await site.pass(10 * MINUTE)
    expect((await site.openAlerts()).map(({ sentence }) => sentence).join()).toContain(
      'edge-1 was replaced in a restore, but still runs k3s',
    )
  })
})

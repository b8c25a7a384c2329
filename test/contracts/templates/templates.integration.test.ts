import { describe, expect, it } from 'vitest'
import { A_CHANGE, edgeSpecOf, type ManyClusters, rolloutIdIn } from '../../kit/coordinator/many-clusters.ts'
import {
  copyDatabaseManually,
  restartAsTakeover,
  restoreDatabaseBackup,
} from '../../kit/coordinator/restore-backup.ts'
import {
  applyTemplate,
  breakOnRestart,
  createShops,
  enrolShops,
  hostOf,
  must,
  pass,
  readTemplate,
  reconnectAll,
  runOfflineThirdStory,
  SHOP_TEMPLATE,
  untilCurrent,
  valueFor,
  WITH_SECRET,
} from '../../kit/coordinator/template-fleet.ts'

const CHANGED = `${SHOP_TEMPLATE}${A_CHANGE}`

const clusters = (fleet: ManyClusters) => [...fleet.coordinator.context.state.clusters.keys()].toSorted()
const states = async (fleet: ManyClusters) =>
  (await readTemplate(fleet)).boxes.map(({ host, state, revision, reason }) =>
    `${host} ${state} ${String(revision)} ${reason?.code ?? ''}`.trim(),
  )

describe('creating clusters', () => {
  it('needs an admission, and gives each host its own values', async () => {
    const fleet = await enrolShops(2)
    const applied = await applyTemplate(fleet, `${SHOP_TEMPLATE}tlsSans: ["\${host:name}.example.org"]`)
    expect(applied.out).toContain(
      "edge-1-host: it isn't admitted yet: drover approve host edge-1-host\n    and the like for edge-2-host",
    )
    await pass(fleet)
    expect(clusters(fleet)).toEqual([])

    expect(await fleet.cli(['approve', 'host', '-l', 'role=shop'])).toMatchObject({ code: 3 })
    await must(fleet, 'approve', 'host', '-l', 'role=shop', '--yes')
    await untilCurrent(fleet, 2)
    expect(fleet.coordinator.context.state.clusters.get('edge-2')?.spec).toMatchObject({
      servers: { names: [hostOf(2)] },
      tlsSans: ['edge-2-host.example.org'],
    })
    expect((await must(fleet, 'get', 'templates')).out).toMatch(/shops +1 +role=shop +2 +0 +0/)
    expect((await applyTemplate(fleet, `${SHOP_TEMPLATE}tlsSans: ["\${host:name}.example.org"]`)).out).toBe(
      'Nothing to change: 2 clusters checked.\n',
    )
  })

  it('fails only the box with a missing label, an invalid value or a taken name', async () => {
    const fleet = await enrolShops(4)
    await must(fleet, 'approve', 'host', '-l', 'role=shop', '--yes')
    await must(fleet, 'label', 'host', hostOf(1), 'shop-')
    await must(fleet, 'label', 'host', hostOf(2), 'name=not_a_name')
    await must(fleet, 'apply', '-f', fleet.write('other.yaml', edgeSpecOf('edge-3')), '--yes', '--wait')
    const applied = await applyTemplate(
      fleet,
      `${SHOP_TEMPLATE}apiEndpoint: \${label:name:-shop}.example.org`,
      '--wait',
    )
    expect(applied).toMatchObject({
      code: 0,
      out: expect.stringContaining('edge-2-host: apiEndpoint: must be a hostname') as string,
    })
    await pass(fleet)
    expect(await states(fleet)).toEqual([
      'edge-1-host waiting null template.box.no-label',
      'edge-2-host waiting null template.box.plan-error',
      'edge-4-host current 1',
    ])

    await must(fleet, 'label', 'host', hostOf(1), 'shop=3')
    await must(fleet, 'label', 'host', hostOf(2), 'name-')
    await untilCurrent(fleet, 2)
    expect(await states(fleet)).toContain('edge-1-host waiting null template.box.name-taken')
    expect(fleet.coordinator.context.state.clusters.get('edge-3')?.revision).toBe(1)
  })

  it('refuses a template that no box can take, and one that an operator approves', async () => {
    const fleet = await enrolShops(1)
    await must(fleet, 'approve', 'host', hostOf(1))
    expect(await applyTemplate(fleet, WITH_SECRET)).toMatchObject({
      code: 3,
      out: expect.stringContaining('drover secret set registry --template shops') as string,
    })
    const argv = ['apply', '-f', fleet.write('shops.yaml', SHOP_TEMPLATE), '--yes']
    expect((await fleet.cli(argv, await fleet.coordinator.token('operator'))).err).toContain(
      'only the role admin can',
    )
    expect(fleet.coordinator.context.state.templates.size).toBe(0)
  })

  it("doesn't create a deleted cluster again until its host is admitted again", async () => {
    const fleet = await createShops(1)
    await must(fleet, 'delete', 'cluster', 'edge-1', '--confirm', 'edge-1', '--wait')
    await pass(fleet)
    expect(await states(fleet)).toEqual(['edge-1-host waiting null template.box.not-admitted'])
    await must(fleet, 'approve', 'host', hostOf(1))
    await untilCurrent(fleet, 1)
  })

  it('changes nothing for a second template that matches, a removed label or a deleted template', async () => {
    const fleet = await createShops(3, { admitted: 2 })
    const other = CHANGED.replace('template: shops', 'template: kiosks').replace('edge-$', 'kiosk-$')
    await must(fleet, 'apply', '-f', fleet.write('kiosks.yaml', other), '--yes', '--wait')
    await must(fleet, 'approve', 'host', hostOf(3))
    await must(fleet, 'label', 'host', hostOf(2), 'role-')
    await pass(fleet)
    expect(await states(fleet)).toEqual([
      'edge-1-host current 1',
      'edge-2-host behind 1 template.box.not-selected',
      'edge-3-host waiting null template.box.two-templates',
    ])
    await applyTemplate(fleet, CHANGED, '--wait')
    await must(fleet, 'delete', 'host', hostOf(3), '--yes')
    await must(fleet, 'delete', 'template', 'shops', '--yes')
    await pass(fleet)
    expect([clusters(fleet), fleet.restarted()]).toEqual([['edge-1', 'edge-2'], ['edge-1']])
  })
})

describe('changing a template', () => {
  it('reaches the boxes that return after a month', async () => {
    const fleet = await createShops(6)
    await runOfflineThirdStory(fleet, CHANGED)
    expect((await readTemplate(fleet)).revisionForNewHosts).toBe(2)
  })

  it.each(['stopped', 'cancelled'])(
    'gives a new box the previous revision while the rollout is %s',
    async (state) => {
      const fleet = await createShops(3, { admitted: 2 })
      breakOnRestart(fleet, 'edge-1')
      const applied = await applyTemplate(fleet, CHANGED, '--wait')
      expect(applied.err).toContain('stopped at edge-1')
      if (state === 'cancelled') await must(fleet, 'rollout', 'cancel', rolloutIdIn(applied))
      await must(fleet, 'approve', 'host', hostOf(3))
      await pass(fleet, 12)
      expect((await states(fleet)).slice(1)).toEqual([
        `edge-2-host behind 1 template.box.${state === 'stopped' ? 'rollout-held' : 'missed'}`,
        'edge-3-host behind 1 template.box.missed',
      ])
    },
  )

  it('skips an offline box that has lost its labels since the approval', async () => {
    const fleet = await createShops(2)
    await fleet.disconnect('edge-2')
    const applied = await applyTemplate(fleet, CHANGED, '--wait')
    await must(fleet, 'label', 'host', hostOf(2), 'role-')
    await fleet.connect('edge-2')
    await fleet.until(rolloutIdIn(applied), ({ state }) => state === 'done')
    expect(fleet.restarted()).toEqual(['edge-1'])
  })

  it('shows a spec that was changed by hand and a changed label that it uses, and undoes both', async () => {
    const text = `${SHOP_TEMPLATE}tlsSans: ["\${label:zone:-a}.example.org"]\n`
    const fleet = await createShops(3, { text })
    const spec = (await must(fleet, 'get', 'spec', 'edge-1')).out
    await must(fleet, 'apply', '-f', fleet.write('edited.yaml', `${spec}${A_CHANGE}`), '--yes', '--wait')
    await must(fleet, 'label', 'host', hostOf(2), 'zone=b')
    await must(fleet, 'label', 'host', hostOf(3), 'unused=b')
    expect(await states(fleet)).toEqual([
      'edge-1-host behind 1 template.box.edited',
      'edge-2-host behind 1 template.box.new-values',
      'edge-3-host current 1',
    ])
    await applyTemplate(fleet, text, '--wait')
    expect(await readTemplate(fleet)).toMatchObject({ revision: 1, counts: { current: 3 } })
  })

  it('refuses a plan from before another approval', async () => {
    const fleet = await createShops(1, { admitted: 0 })
    const older = await must(fleet, 'plan', '-f', fleet.write('older.yaml', `${SHOP_TEMPLATE}relay: true`))
    await applyTemplate(fleet, CHANGED)
    expect((await fleet.cli(['rollout', 'approve', rolloutIdIn(older)])).err).toContain(
      'template shops has changed since',
    )
  })
})

describe('shared secrets', () => {
  const setSecret = (fleet: ManyClusters, value: string, ...flags: string[]) =>
    fleet.cli(['secret', 'set', 'registry', ...flags], fleet.admin, value)

  it("reach clusters only with an approval of the template, and a cluster's own value comes first", async () => {
    const fleet = await enrolShops(3)
    await setSecret(fleet, 'first', '--template', 'shops')
    await setSecret(fleet, 'own', '--cluster', 'edge-2')
    await must(fleet, 'approve', 'host', '-l', 'shop<3', '--yes')
    await applyTemplate(fleet, WITH_SECRET, '--wait')
    await setSecret(fleet, 'second', '--template', 'shops')
    await must(fleet, 'approve', 'host', hostOf(3))
    await pass(fleet, 12)
    const values = () => Promise.all(clusters(fleet).map((name) => valueFor(fleet, name)))
    expect(await values()).toEqual(['first', 'own', 'first'])
    expect(await states(fleet)).toContain('edge-1-host behind 1 template.box.new-secret')
    expect((await fleet.cli(['secret', 'delete', 'registry', '--template', 'shops'])).err).toContain(
      'is used by template shops',
    )

    await applyTemplate(fleet, WITH_SECRET, '--wait')
    expect(await values()).toEqual(['second', 'own', 'second'])
    expect(fleet.site('edge-1').host.ledger.filter(({ kind }) => kind === 'k3s.config')).toHaveLength(2)
  })

  it("aren't available to a spec that a user writes", async () => {
    const fleet = await createShops(1)
    await setSecret(fleet, 'first', '--template', 'shops')
    const spec = `${(await must(fleet, 'get', 'spec', 'edge-1')).out}${WITH_SECRET.slice(SHOP_TEMPLATE.length)}`
    expect(await fleet.cli(['apply', '-f', fleet.write('own.yaml', spec), '--yes'])).toMatchObject({
      code: 3,
      out: expect.stringContaining('--cluster edge-1') as string,
    })
  })
})

describe("the coordinator's recovery", () => {
  it('creates nothing before the confirmation, and never on a box that got its cluster after the backup', async () => {
    const fleet = await createShops(2, { admitted: 0 })
    await fleet.disconnect('edge-2')
    await must(fleet, 'approve', 'host', '-l', 'role=shop', '--yes')
    const backup = await copyDatabaseManually(fleet)
    await untilCurrent(fleet, 1)
    await restoreDatabaseBackup(fleet, backup)
    await reconnectAll(fleet)
    await pass(fleet)
    expect(clusters(fleet)).toEqual([])
    expect((await fleet.cli(['recovery'])).out).toContain('shops (revision 1)')

    await must(fleet, 'recovery', 'confirm', '--yes')
    await untilCurrent(fleet, 1)
    expect(await states(fleet)).toEqual([
      'edge-1-host waiting null template.box.has-k3s',
      'edge-2-host current 1',
    ])
  })

  it("doesn't bring back a deleted template", async () => {
    const fleet = await createShops(1, { admitted: 0 })
    const backup = await copyDatabaseManually(fleet)
    await must(fleet, 'delete', 'template', 'shops', '--yes')
    await restoreDatabaseBackup(fleet, backup)
    expect(fleet.coordinator.context.state.templates.size).toBe(0)
  })

  it('keeps the template and the admissions through a takeover', async () => {
    const fleet = await createShops(2, { admitted: 1 })
    await fleet.disconnect('edge-2')
    await must(fleet, 'approve', 'host', hostOf(2))
    await restartAsTakeover(fleet)
    await reconnectAll(fleet)
    await fleet.cli(['recovery', 'confirm', '--yes'])
    await untilCurrent(fleet, 2)
    expect(clusters(fleet)).toEqual(['edge-1', 'edge-2'])
  })
})

describe("a fleet's habits", () => {
  it('a new box without a backup to restore starts empty, under the same name', async () => {
    const fleet = await createShops(2, { admitted: 1 })
    const replace = ['replace', 'host', hostOf(1), '--with', hostOf(2)]
    expect((await fleet.cli(replace)).err).toContain('connected')
    await fleet.disconnect('edge-1')
    await fleet.step(600_000)
    await fleet.connect('edge-2')
    expect((await fleet.cli([...replace, '--yes'])).err).toContain(`drover ${replace.join(' ')} --no-restore`)
    await pass(fleet)
    expect(clusters(fleet)).toEqual(['edge-1'])
    await must(fleet, ...replace, '--no-restore', '--confirm', 'edge-1')
    await untilCurrent(fleet, 1)
    expect(fleet.coordinator.context.state.clusters.get('edge-1')?.spec.servers.names).toEqual([hostOf(2)])
  })

  it('a script can pass --yes --wait to the commands that start no run', async () => {
    const fleet = await enrolShops(1)
    await applyTemplate(fleet, SHOP_TEMPLATE)
    for (const command of ['delete template shops', 'approve host -l role=shop', `delete host ${hostOf(1)}`])
      expect(await fleet.cli([...command.split(' '), '--yes', '--wait'])).toMatchObject({ code: 0 })
  })

  it('prints the specs that a template renders, also without a coordinator', async () => {
    const fleet = await enrolShops(2)
    const file = fleet.write('shops.yaml', SHOP_TEMPLATE)
    const spec = (await must(fleet, 'render', '-f', file, hostOf(2))).out
    expect((await must(fleet, 'validate', '-f', fleet.write('one.yaml', spec))).out).toContain(
      'cluster edge-2 is valid',
    )
    expect((await must(fleet, 'render', '-f', file, '--label', 'shop=17')).out).toContain(
      'cluster: "edge-17"',
    )
    expect((await must(fleet, 'validate', '-f', file)).out).toContain('template shops is valid')
  })
})

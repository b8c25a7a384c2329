import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { findRestic } from '../kit/restic.ts'
import { skipWithoutApplications } from './applications/requirements.ts'
import {
  deployOrders,
  installOperator,
  OPERATOR_NAMESPACE,
  preloadOperator,
  skipWithoutOperator,
} from './drover/cloudnative-pg.ts'
import {
  enrolHosts,
  importK3s,
  installDrover,
  openRecoveryLab,
  type RecoveryLab,
  runOn,
} from './drover/recovery-story.ts'
import { applyHome, importRestic, listVolumes } from './drover/volume-lab.ts'
import type { Host } from './host.ts'
import { skipOrFail } from './skip-or-fail.ts'

const NAME = 'operator-restore'
const OWNED_BY_CLUSTER = [
  'pvc/db-1',
  'secret/db-app',
  'secret/db-ca',
  'secret/db-server',
  'secret/db-replication',
]

const say = (text: string): void => void process.stdout.write(`${text}\n`)

describe.skipIf(
  skipOrFail() || skipWithoutApplications(NAME, ['metrics-server', 'traefik']) || skipWithoutOperator(NAME),
)("a deleted namespace with an operator's database", { timeout: 1_800_000 }, () => {
  let site: RecoveryLab
  let one: Host

  beforeAll(async () => {
    site = await openRecoveryLab(NAME, ['one'])
    one = site.lab.host('one')
    await Promise.all([installDrover(site, one), preloadOperator(one)])
    await runOn(one, `drover init --advertise https://${one.address}:8443 --recovery-key-file recovery.key`)
    await Promise.all([importK3s(site, one), importRestic(one, findRestic() ?? ''), enrolHosts(one, [one])])
    await applyHome(site, '', ['traefik'])
    await installOperator(one)
  }, 1_800_000)
  afterAll(() => site.close())

  test.for([
    { namespace: 'orders', port: 5432, when: 'the operator keeps running' },
    { namespace: OPERATOR_NAMESPACE, port: 5433, when: 'the operator and its webhooks were in it too' },
  ])('comes back when $when', async ({ namespace, port }) => {
    const orders = await deployOrders(site, one, { namespace, port })
    const before = await orders.readAccess()
    await runOn(one, `drover snapshot create home --wait && drover volume backup home ${orders.claim}`)
    await orders.awaitMoreRows()
    const backups = (await listVolumes(one))[orders.claim]?.backups ?? []
    const backupAt = Math.max(...backups.map(({ at }) => at))
    await runOn(one, `k3s kubectl delete namespace ${namespace}`)
    const acknowledged = await orders.readAcknowledged()

    const began = Date.now()
    const restore = `drover restore home -n ${namespace} --yes --wait`
    const { code, stdout: screen } = await one.sh(`${restore} 2>&1`, { timeoutMs: 1_200_000 })
    say(`$ ${restore}\n${screen}(exit code ${String(code)}, ${String(Date.now() - began)} ms)`)
    expect.soft(code).toBe(0)

    // A client outside the cluster still has the earlier password, CA and port.
    expect(await orders.readAccess()).toEqual(before)
    const restored = new Set((await orders.query(before, 'select number from orders')).map(Number))
    const lost = acknowledged.filter(({ number }) => !restored.has(number))
    const promised = acknowledged.filter(({ at }) => at < backupAt)
    say(
      `${String(acknowledged.length)} rows acknowledged, ${String(promised.length)} of them before the backup, ${String(lost.length)} lost`,
    )
    expect(promised.length).toBeGreaterThan(0)
    expect(promised.filter(({ number }) => !restored.has(number))).toEqual([])

    await orders.awaitMoreRows()
    const newest = (await orders.readAcknowledged()).at(-1)?.number
    expect(await orders.query(before, 'select number from orders')).toContain(String(newest))

    const bookings = () => orders.query(before, 'select job from bookings order by job')
    expect(await bookings()).toEqual(['finished', 'running'])
    const cluster = await orders.kubectl('get clusters.postgresql.cnpg.io db -o jsonpath={.metadata.uid}')
    for (const object of OWNED_BY_CLUSTER) {
      const owner = await orders.kubectl(`get ${object} -o jsonpath={.metadata.ownerReferences[*].uid}`)
      expect({ object, owner }).toEqual({ object, owner: cluster })
    }

    const [resume] = /kubectl .*\bbook-running\b.*/.exec(screen) ?? []
    if (resume === undefined) throw new Error('the restore prints no command that starts the suspended Job')
    await runOn(one, resume)
    await expect
      .poll(bookings, { timeout: 120_000, interval: 2000 })
      .toEqual(['finished', 'running', 'running'])
  })
})

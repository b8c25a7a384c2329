import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { skipWithoutApplications } from './applications/requirements.ts'
import { DATABASE_CLAIM, MEDIA_CLAIM } from './applications/writes.ts'
import {
  changeSpec,
  createSnapshot,
  dumpLineFor,
  lossesSinceBackups,
} from './drover/application-operations.ts'
import { type ApplicationSite, openApplicationSite } from './drover/application-site.ts'
import { skipOrFail } from './skip-or-fail.ts'

const SPEC = `cluster: home
k3s: { version: v1.36 }
servers: { names: [one] }
agents: { names: [two] }
serverOptions: { secrets-encryption: true }`
const CLAIMS = [DATABASE_CLAIM, MEDIA_CLAIM]
const PASSWORD = 'made-by-hand-4711'
const RESTORE = 'drover restore home -n accounts --yes --wait'

describe.skipIf(skipOrFail() || skipWithoutApplications('namespace-restore'))('a deleted namespace', () => {
  let site: ApplicationSite
  beforeAll(async () => {
    site = await openApplicationSite('namespace', ['one', 'two'], { spec: SPEC })
    await site.type(`kubectl create secret generic mail -n accounts --from-literal password=${PASSWORD}`)
  }, 1_800_000)
  afterAll(() => site.tour.close())

  /** `notes` may lose nothing, and `accounts` only what was written after its backups. */
  const loseAndRestore = async (accident: () => Promise<unknown>): Promise<string> => {
    let screen = ''
    const problems = await site.judge(async () => {
      await site.type(`drover volume backup home ${CLAIMS.join(' ')}`)
      const volumes = await site.tour.type('drover get volumes home -o json')
      await createSnapshot(site)
      await accident()
      screen = await site.type(RESTORE)
      return lossesSinceBackups(volumes, CLAIMS)
    })
    expect(problems).toEqual([])
    const secret = await site.tour.type('kubectl get secret mail -n accounts -o jsonpath={.data.password}')
    expect(atob(secret)).toBe(PASSWORD)
    return screen.replaceAll(/\s+/g, ' ')
  }

  test('comes back from SQLite, past a newer snapshot without it and a rotation of the encryption keys', async () => {
    const screen = await loseAndRestore(async () => {
      await site.type('kubectl delete namespace accounts')
      await site.type('drover rotate encryption-keys home --yes --wait')
      await createSnapshot(site)
    })
    expect(screen.match(/Reading snapshot/g)?.length).toBeGreaterThan(1)
  }, 1_800_000)

  test('comes back from etcd and a dump, although it was installed again and has a newer snapshot', async () => {
    await changeSpec(site, `datastore: etcd\n${dumpLineFor(DATABASE_CLAIM)}`)
    const screen = await loseAndRestore(async () => {
      await site.type('kubectl delete namespace accounts')
      await site.type('helm install accounts ~/accounts-chart -n accounts --create-namespace --wait')
      await site.type(`drover volume backup home ${MEDIA_CLAIM}`)
      await createSnapshot(site)
    })
    expect(screen).toContain('creates Secret mail')
  }, 1_800_000)

  test('comes back while it is still Terminating, and its dump is loaded before its pods start', async () => {
    const screen = await loseAndRestore(() => site.type('kubectl delete namespace accounts --wait=false'))
    expect(screen).toContain('Waiting for Kubernetes to finish deleting accounts')
  }, 1_800_000)

  test("leaves the Secret's value in no file or log of Drover's, and is in the audit log", async () => {
    const search = `grep -a -e ${PASSWORD} -e ${btoa(PASSWORD).replaceAll('=', '')}`
    const found = await site.tour.lab
      .host('one')
      .must(`${search} -rl /var/lib/drover* || true; journalctl | ${search} || true`)
    expect(found).toBe('')
    expect(await site.tour.type('drover audit export')).toContain('"home/accounts"')
  })
})

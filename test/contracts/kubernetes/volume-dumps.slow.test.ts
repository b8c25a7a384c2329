// `'volume.load'` with real databases, and with the lines that Drover prints or has printed.
import { globSync, mkdirSync, utimesSync, writeFileSync } from 'node:fs'
import { beforeEach, describe, expect, it } from 'vitest'
import { SMALL_SPEC } from '../../kit/coordinator/drive.ts'
import type { Pod } from '../../kit/kubernetes/objects.ts'
import { hasDatabases, runDatabasePods } from './database-pods.ts'
import {
  canRunVolumeSite,
  claimOf,
  CLAIMS,
  deploymentOf,
  PODS,
  podSpecOf,
  useKubernetesVolumeSite,
} from './volume-site.ts'

const CLAIM = 'data-db-0'
const RESTORE = `volume restore home default/${CLAIM} --yes --wait`
const USERS = "create table users (name text); insert into users values ('admin'), ('ann'), ('bob')"

describe.runIf(canRunVolumeSite('dumps') && hasDatabases)('the restore of a dump', () => {
  const world = useKubernetesVolumeSite()
  const { site, run, deploy, placeOf } = world
  let databases: ReturnType<typeof runDatabasePods>
  beforeEach(() => void (databases = runDatabasePods(world.cluster.hooks, world.pods)))
  const query = (sql: string) => databases.query('db-0', sql)
  const names = async (path: string) => (await world.cluster.list(path)).map(({ metadata }) => metadata.name)

  const deployDatabase = async (image: string, sql: string) => {
    const { containers } = podSpecOf(image, ['data'])
    const { spec } = deploymentOf('db', { containers: [...containers, { name: 'client', image: 'client' }] })
    const volumeClaimTemplates = [{ metadata: { name: 'data' }, spec: claimOf('data').spec }]
    await deploy([
      {
        apiVersion: 'apps/v1',
        kind: 'StatefulSet',
        metadata: { name: 'db' },
        spec: { ...spec, volumeClaimTemplates },
      },
      {
        apiVersion: 'v1',
        kind: 'Service',
        metadata: { name: 'db' },
        spec: { selector: { app: 'db' }, ports: [{ port: 5432 }] },
      },
    ])
    await query(sql)
  }
  const backUpWith = async (setting: string, exitCode = 0) => {
    await site.apply(setting)
    return run('volume backup home', exitCode)
  }
  const readAdvice = async () => {
    // Without room for a paused copy, the backup is a live one. It is unreliable only if files change meanwhile.
    const files = globSync(`${(await placeOf(CLAIM)).folder}/db/*`)
    site.hostFreeBytes = 0
    site.whileReading = () => files.forEach((file) => utimesSync(file, new Date(), new Date()))
    await backUpWith('', 1)
    Object.assign(site, { hostFreeBytes: undefined, whileReading: undefined })
    return run('status home')
  }
  const followAdvice = async () =>
    backUpWith(/`(volumeBackups: \{ claims.*?)`/.exec(await readAdvice())?.[1] ?? '')
  const dumpSetting = (dump: string, restore: string) =>
    `volumeBackups: { claims: [{ name: ${CLAIM}, mode: dump, dump: '${dump}', restore: '${restore}' }] }`

  it.each([
    ['postgres', "the status's line", followAdvice],
    [
      'postgres',
      "the guide's line",
      () => backUpWith(dumpSetting('pg_dumpall -U shop', 'psql -U shop postgres')),
    ],
    ['mariadb', "the status's line", followAdvice],
  ])(
    'brings back all rows of %s with %s, before any client sees the new volume',
    async (image, _line, backUp) => {
      await deployDatabase(image, USERS)
      await backUp()
      await query('delete from users')
      const started: Pod[] = []
      const { start } = world.cluster.hooks
      world.cluster.hooks.start = async (pod, folders) => {
        const outcome = await start?.(pod, folders)
        started.push(pod)
        // A client that the Service leads here migrates and seeds an empty database.
        if (pod.metadata.labels?.['app'] === 'db')
          await databases
            .query(pod.metadata.name, "create table users (name text); insert into users values ('admin')")
            .catch(() => null)
        return outcome
      }
      await run(RESTORE)
      expect(await query('select count(*) from users')).toBe('3')
      expect(started[0].spec).toMatchObject({
        containers: [{ image }],
        hostAliases: [{ hostnames: expect.arrayContaining(['db']) as string[] }],
      })
      const policies = '/apis/networking.k8s.io/v1/networkpolicies'
      expect(await Promise.all([PODS, CLAIMS, policies].map(names))).toEqual([['db-0'], [CLAIM], []])
    },
  )

  it('fails on an error although psql exits with 0, keeps the old volume, and offers the partial one', async () => {
    // A dump sets an empty search path, in which this function fails.
    await deployDatabase(
      'postgres',
      `${USERS}; create function known(text) returns boolean language plpgsql as 'begin perform from users; return true; end';
      create table orders (buyer text check (known(buyer))); insert into orders values ('ann')`,
    )
    await followAdvice()
    await query("insert into users values ('later')")
    const before = await placeOf(CLAIM)
    const text = await run(RESTORE, 3)
    expect(text).toContain('ERROR: relation "users" does not exist')
    expect([await placeOf(CLAIM), await query('select count(*) from users'), await names(PODS)]).toEqual([
      before,
      '4',
      ['db-0'],
    ])

    const [command] = /drover volume restore \S+ \S+ --partial [\w-]+/.exec(text) ?? ['']
    await run(`${command} --yes --wait`)
    expect(await query('select (select count(*) from users), (select count(*) from orders)')).toBe('3|0')
    expect(await names(CLAIMS)).toEqual([CLAIM])
  })

  it("fails with Kubernetes's reason if the database doesn't start, and keeps the old volume", async () => {
    await deployDatabase('postgres', USERS)
    await followAdvice()
    const before = await placeOf(CLAIM)
    world.cluster.hooks.start = () => 'failed'
    const text = await run(RESTORE, 3)
    expect(text).toContain("didn't become ready")
    await world.cluster.kubectl(/kubectl (delete pvc -n \S+ [\w-]+)/.exec(text)?.[1] ?? '')
    expect([await placeOf(CLAIM), await names(CLAIMS), await names(PODS)]).toEqual([
      before,
      [CLAIM],
      ['db-0'],
    ])
  })

  it("isn't advised for a volume with other files, and names them wherever it is chosen", async () => {
    await deployDatabase('postgres', USERS)
    const { folder } = await placeOf(CLAIM)
    mkdirSync(`${folder}/uploads`)
    writeFileSync(`${folder}/uploads/wedding.jpg`, Buffer.alloc(2_000_000))
    const advice = await readAdvice()
    expect([advice.includes('A dump would leave out uploads (2'), advice.includes('mode: dump')]).toEqual([
      true,
      false,
    ])
    const setting = dumpSetting('pg_dumpall -U shop', 'psql -U shop postgres')
    const omits = /leaves out uploads \(2/
    expect((await site.fixture.forecast(`${SMALL_SPEC}${setting}`)).text).toMatch(omits)
    expect(await backUpWith(setting)).toMatch(omits)
    expect(await run('status home')).toMatch(omits)
    expect(await run(`volume restore home default/${CLAIM}`, 3)).toMatch(/WARNING.*will lack uploads/)
  })
})

// CloudNativePG, a real operator that generates its databases' passwords and CAs, and an application for it.
import { execFileSync } from 'node:child_process'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { stdoutOrThrow } from '../command.ts'
import { preloadImages } from '../applications/images.ts'
import type { Host } from '../host.ts'
import { until } from '../until.ts'
import { type RecoveryLab, runOn } from './recovery-story.ts'
import { applyObjects, namespaceObject } from './volume-lab.ts'

export const OPERATOR_NAMESPACE = 'cnpg-system'

const MANIFEST = 'cnpg.yaml'
const ARCHIVES = ['operator.tar', 'postgresql.tar']

const releaseFile = (name: string): string => join(process.env['CLOUDNATIVE_PG'] ?? '', name)

/** For `skipIf`: prints what is missing. */
export const skipWithoutOperator = (scenario: string): boolean => {
  const missing = [MANIFEST, ...ARCHIVES].filter((name) => !existsSync(releaseFile(name)))
  if (missing.length > 0)
    process.stdout.write(`${scenario}: skipped, because it needs ${missing.join(', ')} in CLOUDNATIVE_PG\n`)
  return missing.length > 0
}

export const preloadOperator = (host: Host): Promise<void> =>
  preloadImages(host, Object.fromEntries(ARCHIVES.map((name) => [name, readFileSync(releaseFile(name))])))

/** Applies the release's manifest, changed only to use the preloaded image. */
export const installOperator = async (server: Host): Promise<void> => {
  const manifest = readFileSync(releaseFile(MANIFEST), 'utf8')
  await server.writeFile(
    `/root/${MANIFEST}`,
    manifest.replace('imagePullPolicy: Always', 'imagePullPolicy: Never'),
  )
  await runOn(
    server,
    `k3s kubectl apply --server-side -f ${MANIFEST} &&
    k3s kubectl rollout status -n ${OPERATOR_NAMESPACE} deployment/cnpg-controller-manager --timeout 500s`,
  )
}

/** `port` is that of the LoadBalancer Service, so each application on a host needs its own. */
type Place = { readonly namespace: string; readonly port: number }

/** What a client outside the cluster needs to log in. */
type Access = { readonly password: string; readonly ca: string; readonly nodePort: string }

type AcknowledgedRow = { readonly number: number; readonly at: number }

export type Orders = {
  /** The database's claim, as Drover names it. */
  readonly claim: string
  readonly kubectl: (words: string) => Promise<string>
  readonly readAccess: () => Promise<Access>
  /** Logs in from the admin machine, verifies the server's certificate, and returns the result's lines. */
  readonly query: (access: Access, sql: string) => Promise<readonly string[]>
  readonly readAcknowledged: () => Promise<readonly AcknowledgedRow[]>
  /** Waits until the database has acknowledged 20 more rows. */
  readonly awaitMoreRows: () => Promise<void>
}

/**
 * Starts a database, a Deployment that keeps inserting numbered rows, and two Jobs that each book one row.
 * When this returns, `book-finished` has ended, and `book-running` has booked but goes on running.
 */
export const deployOrders = async (site: RecoveryLab, server: Host, place: Place): Promise<Orders> => {
  const orders = connectToOrders(site, server, place.namespace)
  const ledger = ledgerOf(place.namespace)
  const image = postgresImage()
  await server.must(`install -m 666 /dev/null ${ledger}`)
  await applyObjects(server, [namespaceObject(place.namespace), ...databaseObjects(place, image)])
  await orders.kubectl('wait --for condition=Ready clusters.postgresql.cnpg.io/db --timeout 500s')
  await applyObjects(server, clientObjects(place.namespace, image))
  await orders.kubectl('wait --for condition=Complete job/book-finished --timeout 300s')
  const access = await orders.readAccess()
  await until(
    'both bookings',
    async () => (await orders.query(access, 'table bookings')).length === 2 || null,
  )
  await orders.awaitMoreRows()
  return orders
}

const connectToOrders = ({ lab, work }: RecoveryLab, server: Host, namespace: string): Orders => {
  const kubectl: Orders['kubectl'] = (words) => runOn(server, `k3s kubectl -n ${namespace} ${words}`)
  const readAcknowledged: Orders['readAcknowledged'] = async () =>
    [...(await server.readFile(ledgerOf(namespace))).matchAll(/^(\d+) (\d+)\n/gm)].map(([, number, at]) => ({
      number: Number(number),
      at: Number(at),
    }))
  return {
    claim: `${namespace}/db-1`,
    kubectl,
    readAcknowledged,
    readAccess: async () => ({
      password: atob(await kubectl('get secret db-app -o jsonpath={.data.password}')),
      ca: atob(await kubectl(String.raw`get secret db-ca -o 'jsonpath={.data.ca\.crt}'`)),
      nodePort: await kubectl('get service db-outside -o jsonpath={..nodePort}'),
    }),
    query: async ({ password, ca, nodePort }, sql) => {
      const caFile = join(work, 'database-ca.crt')
      writeFileSync(caFile, ca)
      const login = `host=db-rw hostaddr=${server.address} port=${nodePort} user=app password=${password}`
      const psql = [
        'psql',
        `${login} sslmode=verify-full sslrootcert=${caFile} connect_timeout=20`,
        '-XAtc',
        sql,
      ]
      return stdoutOrThrow([sql], await lab.admin.exec(psql))
        .split('\n')
        .filter(Boolean)
    },
    awaitMoreRows: async () => {
      const wanted = (await readAcknowledged()).length + 20
      await until('more rows', async () => (await readAcknowledged()).length >= wanted || null, {
        limitMs: 120_000,
        everyMs: 1000,
        saw: () => kubectl('logs deployment/writer --tail 10'),
      })
    },
  }
}

/** The host's file with a line for each acknowledged row: its number, and the time in milliseconds. */
const ledgerOf = (namespace: string): string => `/var/tmp/acknowledged-${namespace}`

const postgresImage = (): string => {
  const manifest = execFileSync('tar', ['xOf', releaseFile('postgresql.tar'), 'manifest.json'], {
    encoding: 'utf8',
  })
  const [{ RepoTags }] = JSON.parse(manifest) as [{ RepoTags: [string] }]
  return RepoTags[0]
}

const databaseObjects = ({ namespace, port }: Place, imageName: string): readonly object[] => {
  const postInitApplicationSQL = [
    'create table orders (number int primary key)',
    'create table bookings (job text)',
    'grant all on orders, bookings to app',
  ]
  return [
    {
      apiVersion: 'postgresql.cnpg.io/v1',
      kind: 'Cluster',
      metadata: { namespace, name: 'db' },
      spec: {
        instances: 1,
        imageName,
        storage: { size: '1Gi' },
        bootstrap: { initdb: { postInitApplicationSQL } },
      },
    },
    {
      apiVersion: 'v1',
      kind: 'Service',
      metadata: { namespace, name: 'db-outside' },
      spec: {
        type: 'LoadBalancer',
        selector: { 'cnpg.io/cluster': 'db', 'cnpg.io/instanceRole': 'primary' },
        ports: [{ port, targetPort: 5432 }],
      },
    },
  ]
}

/** Repeats a row until it is acknowledged. A new pod continues the numbers, so a lost row stays a gap. */
const WRITER = `trap exit TERM
while sleep 0.2; do
  number=$(($(wc -l </ledger) + 1))
  psql "$URI" -qc "insert into orders values ($number) on conflict do nothing" && echo "$number $(date +%s%3N)" >>/ledger
done`

const clientObjects = (namespace: string, image: string): readonly object[] => {
  const env = [
    { name: 'URI', valueFrom: { secretKeyRef: { name: 'db-app', key: 'uri' } } },
    { name: 'PGCONNECT_TIMEOUT', value: '5' },
  ]
  const client = (script: string): object => ({ name: 'client', image, env, command: ['sh', '-c', script] })
  const job = (name: string, afterwards: string): object => {
    const script = `trap 'exit 1' TERM
      until psql "$URI" -c "insert into bookings values ('${name}')"; do sleep 1; done
      ${afterwards}`
    return {
      apiVersion: 'batch/v1',
      kind: 'Job',
      metadata: { namespace, name: `book-${name}` },
      spec: { template: { spec: { restartPolicy: 'Never', containers: [client(script)] } } },
    }
  }
  const labels = { app: 'writer' }
  const writer = {
    containers: [{ ...client(WRITER), volumeMounts: [{ name: 'ledger', mountPath: '/ledger' }] }],
    volumes: [{ name: 'ledger', hostPath: { path: ledgerOf(namespace), type: 'File' } }],
  }
  return [
    {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata: { namespace, name: 'writer' },
      spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: writer } },
    },
    job('finished', 'exit'),
    job('running', 'sleep 1d & wait'),
  ]
}

// A site that `drover up` has made, with a bucket, PostgreSQL, and a client that commits numbered rows.
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { findRestic } from '../../kit/restic.ts'
import { findS3Tool } from '../../kit/s3/s3-tools.ts'
import type { Host } from '../host.ts'
import { K3S_PRELOAD_FOLDER } from '../host-extras.ts'
import type { HostSpec } from '../host-spec.ts'
import { until } from '../until.ts'
import { S3_CREDENTIALS_FILE, startLabS3 } from './lab-s3.ts'
import { openQuickStart, type QuickStart } from './quick-start.ts'
import { buildPostgresImage, namespaceObject, postgresWorkload } from './volume-lab.ts'

export const SERVERS = ['one', 'two', 'three']
const SPEC = `servers: { names: [${SERVERS.join()}] }
options: { disable: [traefik, metrics-server, servicelb, coredns] }
volumeBackups: { claims: [{ namespace: db, mode: stop }] }
network: { node: 10.0.0.0/24 }
firewall: { admins: [10.0.0.0/24], window: 180, expose: [{ ports: [6443], to: admins }] }
`
const WAIT = { limitMs: 300_000, everyMs: 2000 }

export const psqlCommand = (query: string): string =>
  `kubectl --request-timeout 10s exec -n db orders-0 -- psql -U postgres -qAtc "${query}"`

/** Commits one row after another, until it is stopped. Returns the numbers that were acknowledged. */
const startClient = ({ laptop }: QuickStart): (() => Promise<readonly number[]>) => {
  const stop = new AbortController()
  const acknowledged: number[] = []
  const insert = `timeout 15 ${psqlCommand('insert into orders default values returning n')} 2>/dev/null; sleep 0.5`
  const ended = (async () => {
    while (!stop.signal.aborted) {
      const { stdout } = await laptop.sh(`set +e; ${insert}`)
      if (/^\d+$/.test(stdout.trim())) acknowledged.push(Number(stdout))
    }
  })()
  return async () => {
    stop.abort()
    await ended
    return acknowledged
  }
}

export const openLedgerSite = async (name: string) => {
  const tour = await openQuickStart({
    name,
    bridges: ['10.0.0.1/24', '10.8.0.1/24'].map((address, at) => ({ name: `br${String(at)}`, address })),
    hosts: SERVERS.map((host) => ({ name: host })),
  })
  const { lab, laptop, k3s } = tour
  const type = async (line: string): Promise<string> => {
    const began = Date.now()
    const output = await tour.type(`{ ${line}; } 2>&1`)
    process.stdout.write(`$ ${line}\n${output}(${String(Math.round((Date.now() - began) / 1000))} s)\n`)
    return output
  }
  const write = (file: string, text: string): void => writeFileSync(join(laptop.home, 'drover', file), text)
  const awaitOutput = (line: string, pattern: RegExp): Promise<string> => {
    const saw = (): Promise<string> => tour.type(`${line} 2>&1 || true`)
    return until(line, () => saw().then((text) => (pattern.test(text) ? text : null)), { ...WAIT, saw })
  }
  const image = await buildPostgresImage(laptop.home)
  const preload = (host: Host) => host.writeFile(`${K3S_PRELOAD_FOLDER}/agent/images/postgres.tar`, image)
  const [endpoint] = await Promise.all([
    startLabS3(lab, findS3Tool('weed') ?? '', join(laptop.home, 's3')),
    tour.type(tour.blocks.install),
    ...lab.hosts().map(preload),
  ])
  write('home.yaml', `cluster: home\nk3s: { version: ${k3s.version}, origin: cache }\n${SPEC}`)
  write('s3.env', S3_CREDENTIALS_FILE)
  const items = [namespaceObject('db'), postgresWorkload('db', 'orders', 'two')]
  write('orders.json', JSON.stringify({ apiVersion: 'v1', kind: 'List', items }))
  const bucket = `s3://backups/drover --endpoint ${endpoint} --credentials-file s3.env`
  const began = performance.now()
  await type(`${tour.blocks.up} --recovery-key-file recovery.key --yes`)
  const upSeconds = (performance.now() - began) / 1000
  await type(
    `drover artifacts import ${findRestic() ?? ''} --kind restic --arch ${process.arch === 'arm64' ? 'arm64' : 'amd64'}`,
  )
  await type(`drover backup target add offsite ${bucket}; kubectl apply -f orders.json`)
  await awaitOutput(
    psqlCommand('create table if not exists orders (n serial primary key); select 42'),
    /^42$/m,
  )
  return {
    tour,
    bucket,
    endpoint,
    upSeconds,
    type,
    awaitOutput,
    startClient: () => startClient(tour),
    rows: async (): Promise<readonly number[]> =>
      (await awaitOutput(psqlCommand('select n from orders order by n'), /^[\d\n]+$/))
        .trim()
        .split('\n')
        .map(Number),
    /** Backs everything up, and waits until the bucket has it. */
    backUp: async (): Promise<void> => {
      await type('drover volume backup home; drover snapshot create home --wait')
      await awaitOutput('drover get volumes', /on the coordinator[^(]*offsite[^(]*$/)
      await awaitOutput('drover backup target list', /up to date/)
    },
    addHost: async (spec: HostSpec): Promise<Host> => {
      const host = await lab.addHost({ ...spec, k3sReal: true })
      await Promise.all([laptop.trust(host), preload(host)])
      return host
    },
  }
}

export type LedgerSite = Awaited<ReturnType<typeof openLedgerSite>>

// A site that `drover up` has made, with a firewall, a bucket and the applications' images.
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { findRestic } from '../../kit/restic.ts'
import { findS3Tool } from '../../kit/s3/s3-tools.ts'
import { buildImages, preloadImages } from '../applications/images.ts'
import type { Host } from '../host.ts'
import type { HostSpec } from '../host-spec.ts'
import { until } from '../until.ts'
import { S3_CREDENTIALS_FILE, startLabS3 } from './lab-s3.ts'
import { openQuickStart } from './quick-start.ts'

export const SERVERS = ['one', 'two', 'three']
const SPEC = `servers: { names: [${SERVERS.join()}] }
network: { node: 10.0.0.0/24 }
firewall: { admins: [10.0.0.0/24], expose: [{ ports: [80, 6443], to: admins }] }
`
const WAIT = { limitMs: 300_000, everyMs: 2000 }

/** `fields` are added to the spec. */
export const openBucketSite = async (name: string, fields: string) => {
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
  const awaitOutput = (line: string, pattern: RegExp, limitMs = WAIT.limitMs): Promise<string> => {
    const saw = (): Promise<string> => tour.type(`${line} 2>&1 || true`)
    return until(line, () => saw().then((text) => (pattern.test(text) ? text : null)), {
      ...WAIT,
      limitMs,
      saw,
    })
  }
  const images = await buildImages(laptop.home)
  const preload = (host: Host) => preloadImages(host, images)
  const prepareHost = (host: Host) => Promise.all([laptop.trust(host), preload(host)])
  const [endpoint] = await Promise.all([
    startLabS3(lab, findS3Tool('weed') ?? '', join(laptop.home, 's3')),
    tour.type(tour.blocks.install),
    ...lab.hosts().map(preload),
  ])
  write('home.yaml', `cluster: home\nk3s: { version: ${k3s.version}, origin: cache }\n${SPEC}${fields}`)
  write('s3.env', S3_CREDENTIALS_FILE)
  const bucket = `s3://backups/drover --endpoint ${endpoint} --credentials-file s3.env`
  const began = performance.now()
  await type(`${tour.blocks.up} --recovery-key-file recovery.key --yes`)
  const upSeconds = (performance.now() - began) / 1000
  await type(
    `drover artifacts import ${findRestic() ?? ''} --kind restic --arch ${process.arch === 'arm64' ? 'arm64' : 'amd64'}`,
  )
  await type(`drover backup target add offsite ${bucket}`)
  return {
    tour,
    bucket,
    endpoint,
    upSeconds,
    type,
    awaitOutput,
    prepareHost,
    /** Backs everything up, and waits until the bucket has it. */
    backUp: async (): Promise<void> => {
      await type('drover volume backup home; drover snapshot create home --wait')
      await awaitOutput('drover get volumes', /on the coordinator[^(]*offsite[^(]*$/)
      await awaitOutput('drover backup target list', /up to date/)
    },
    addHost: async (spec: HostSpec): Promise<Host> => {
      const host = await lab.addHost({ ...spec, k3sReal: true })
      await prepareHost(host)
      return host
    },
  }
}

export type BucketSite = Awaited<ReturnType<typeof openBucketSite>>

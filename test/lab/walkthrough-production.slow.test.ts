import { globSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { ADDON_CHARTS } from '@drover/protocol'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { TEST_S3_CREDENTIALS } from '../kit/s3/s3-server.ts'
import { findS3Tool } from '../kit/s3/s3-tools.ts'
import { startLabS3 } from './drover/lab-s3.ts'
import { publishFile } from './drover/mock-releases.ts'
import { reachablePortsFrom } from './drover/port-probes.ts'
import {
  IS_REAL_K3S,
  openWalkthrough,
  provideRestic,
  skipWalkthrough,
  type Walkthrough,
} from './drover/walkthrough.ts'

const POLL = { timeout: 180_000, interval: 3000 }

/** Serves the cert-manager chart of K3S_ADDONS from its own repository's address. */
const publishCertManager = ({ internet }: Walkthrough): void => {
  const [archive] = globSync(join(process.env['K3S_ADDONS'] ?? '', 'cert-manager/*.tgz'))
  if (archive === undefined) throw new Error("this walkthrough needs cert-manager's chart in K3S_ADDONS")
  const { repo, chart, version } = ADDON_CHARTS['cert-manager']
  const entry = { apiVersion: 'v2', name: chart, version, urls: ['chart.tgz'] }
  publishFile(internet, `${repo}/chart.tgz`, readFileSync(archive))
  publishFile(
    internet,
    `${repo}/index.yaml`,
    JSON.stringify({ apiVersion: 'v1', entries: { [chart]: [entry] } }),
  )
}

describe.skipIf(skipWalkthrough('production'))('the production walkthrough', { timeout: 1_800_000 }, () => {
  let reader: Walkthrough

  beforeAll(async () => {
    reader = await openWalkthrough({
      page: 'production.md',
      name: 'production',
      hosts: ['one', 'two', 'three'].map((name) => ({ name })),
      records: { 'feeds.example.com': '10.0.0.12' },
      placeholders: {
        'you@example.com': () => 'admin@drover.dev',
        YOUR_KEY_ID: () => TEST_S3_CREDENTIALS.accessKeyId,
        YOUR_SECRET_KEY: () => TEST_S3_CREDENTIALS.secretAccessKey,
      },
    })
  }, 1_200_000)
  afterAll(() => reader.close())

  test('the cluster comes up behind a firewall, with alerts and a heartbeat', async () => {
    await reader.follow('1. Install the command')
    await reader.follow('2. Create the cluster')
    expect(reader.alerts()).toMatch(/test/i)
    await expect.poll(reader.internet.requests, POLL).toContain('200 GET https://hc-ping.com/')
    await reader.follow('3. Open the web ports')
    expect(await reachablePortsFrom(reader.lab.stranger, '10.0.0.12', [22, 2379, 10_250])).toEqual([22])
  })

  test.runIf(IS_REAL_K3S)(
    "the application answers over HTTPS, with the ACME server's certificate",
    async () => {
      publishCertManager(reader)
      expect(await reader.follow('4. Run the application')).toContain('"username":"admin"')
      await provideRestic(reader)
      await reader.follow('5. Back up the database')
    },
  )

  test('backups reach the bucket, and restore from there', async () => {
    const weed = findS3Tool('weed')
    if (weed === null) throw new Error('this walkthrough needs SeaweedFS: node scripts/set-up.ts')
    const { folder } = reader.internet
    writeFileSync(join(folder, 's3-endpoint'), await startLabS3(reader.lab, weed, join(folder, 's3')))
    await reader.follow('6. Keep copies off site')
    expect(reader.internet.requests()).toMatch(/200 PUT https:\/\/s3\.example\.com\/backups\/.*clusters/)
  })

  test.runIf(IS_REAL_K3S)('the rehearsal brings back a deleted row', async () => {
    expect(await reader.follow('7. Rehearse a restore')).toMatch(/DELETE 1[^]*Rehearsal/)
    await reader.follow('8. See what a dead machine would stop')
    expect(reader.remainingSections()).toEqual([])
  })
})

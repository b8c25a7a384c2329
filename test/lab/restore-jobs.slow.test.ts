import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { skipWithoutApplications } from './applications/requirements.ts'
import {
  enrolHosts,
  importK3s,
  installDrover,
  openRecoveryLab,
  type RecoveryLab,
  runOn,
} from './drover/recovery-story.ts'
import { applyHome, applyObjects, awaitOutput, namespaceObject } from './drover/volume-lab.ts'
import type { Host } from './host.ts'
import { skipOrFail } from './skip-or-fail.ts'

const KUBECTL = 'k3s kubectl -n shop'
const BOOK = 'echo $POD >>/data/ledger'
const waitFor = (file: string): string => `trap "exit 1" TERM; until [ -e /data/${file} ]; do sleep 1; done`

const container = (name: string, script: string) => ({
  name,
  image: 'docker.io/library/busybox:lab',
  imagePullPolicy: 'Never',
  command: ['sh', '-c', script],
  env: [{ name: 'POD', valueFrom: { fieldRef: { fieldPath: 'metadata.name' } } }],
  volumeMounts: [{ name: 'data', mountPath: '/data' }],
})

/** Each pod adds its name to a ledger, and ends once a file exists. A pending one waits for that first. */
const oneTimeWork = (minute: number): readonly object[] => {
  const pod = (restartPolicy: string, { isPending = false, until = 'go' } = {}) => ({
    restartPolicy,
    initContainers: isPending ? [container('wait', waitFor(until))] : [],
    containers: [container(until, `${BOOK}; ${waitFor(until)}`)],
    volumes: [{ name: 'data', hostPath: { path: '/srv/shop' } }],
  })
  const object = (kind: string, name: string, spec: object) => ({
    apiVersion: kind === 'Pod' ? 'v1' : 'batch/v1',
    kind,
    metadata: { namespace: 'shop', name },
    spec,
  })
  const jobTemplate = { spec: { template: { spec: pod('Never') } } }
  return [
    object('Job', 'job-never', { template: { spec: pod('Never') } }),
    object('Job', 'job-no-retry', { backoffLimit: 0, template: { spec: pod('Never') } }),
    object('Job', 'job-on-failure', { template: { spec: pod('OnFailure') } }),
    object('Job', 'job-pending', { template: { spec: pod('Never', { isPending: true }) } }),
    object('Job', 'long', { template: { spec: pod('OnFailure', { until: 'later' }) } }),
    object('Pod', 'pod-never', pod('Never')),
    object('Pod', 'pod-on-failure', pod('OnFailure')),
    object('Pod', 'pod-pending', pod('Never', { isPending: true })),
    object('CronJob', 'hourly', { schedule: `${String(minute)} * * * *`, timeZone: 'UTC', jobTemplate }),
  ]
}

const isSkipped = skipOrFail() || skipWithoutApplications('restore-jobs', ['metrics-server', 'traefik'])

describe.skipIf(isSkipped).each(['etcd', 'sqlite'])('a restore on %s', { timeout: 900_000 }, (datastore) => {
  let site: RecoveryLab
  let one: Host
  const readLedger = async () => (await one.readFile('/srv/shop/ledger')).trim().split('\n')

  beforeAll(async () => {
    site = await openRecoveryLab(`restore-jobs-${datastore}`, ['one'])
    one = site.lab.host('one')
    await installDrover(site, one)
    await runOn(one, `drover init --advertise https://${one.address}:8443 --recovery-key-file recovery.key`)
    await Promise.all([importK3s(site, one), enrolHosts(one, [one])])
    await applyHome(site, `datastore: ${datastore}\nvolumeBackups: false\n`, ['traefik'])
    await one.must('mkdir -p /srv/shop')
    await applyObjects(one, [namespaceObject('shop')])
    await awaitOutput(one, `${KUBECTL} get serviceaccounts`, /default/)
  }, 1_800_000)
  afterAll(() => site.close())

  test('starts no one-time work, until the printed commands do', async () => {
    await applyObjects(one, oneTimeWork(new Date(Date.now() + 120_000).getUTCMinutes()))
    await awaitOutput(one, `${KUBECTL} get pods | grep -c Running`, /^6 /)
    const [snapshot] = /manual-\w+/.exec(await runOn(one, 'drover snapshot create home --wait')) ?? []

    // All but the long Job finish after the snapshot, and are cleaned up.
    await one.must('touch /srv/shop/go')
    await awaitOutput(one, `${KUBECTL} get pods | grep -c Completed`, /^8 /)
    await runOn(one, `${KUBECTL} delete jobs,pods --selector 'job-name!=long'`)
    await awaitOutput(one, 'k3s crictl ps --all --quiet --name ^go$ | wc -l', /^0 /)
    const booked = await readLedger()
    expect(booked).toHaveLength(9)

    const output = await runOn(one, `drover restore home --snapshot ${snapshot} --confirm home --wait`)
    await runOn(one, `${KUBECTL} wait jobs --all --for=condition=Suspended --timeout=60s`)
    // By the time that a new Job has run, the kubelet has seen the snapshot's pods.
    await runOn(one, `${KUBECTL} create job probe --from=cronjob/hourly`)
    await runOn(one, `${KUBECTL} wait job/probe --for=condition=Complete --timeout=120s`)
    expect((await readLedger()).filter((name) => !name.startsWith('probe-'))).toEqual(booked)

    const commands = output.match(/kubectl -n shop .*/g) ?? []
    expect(commands).toHaveLength(9)
    await one.must('touch /srv/shop/later')
    for (const command of commands) await runOn(one, command)
    await awaitOutput(one, 'wc -l </srv/shop/ledger', /^19 /)
    await runOn(one, `${KUBECTL} wait jobs --all --for=condition=Complete --timeout=120s`)
  })
})

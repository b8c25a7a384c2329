import { expect, it } from 'vitest'
import { snapshotSpecFromFlags, findLostSnapshotSettings } from './snapshot-settings.ts'

it.each([
  ['0 * * * *', '48', { schedule: '0 * * * *', keep: 48 }, []],
  ['@every 2h', '5', { schedule: '0 */2 * * *', keep: 5 }, []],
  ['CRON_TZ=Asia/Tokyo @daily', '5', { schedule: '0 0 * * *', timeZone: 'Asia/Tokyo', keep: 5 }, []],
  ['15 3 ? * MON-fri', '5', { schedule: '15 3 * * 1-5', keep: 5 }, []],
  ['@every 90m', '5', { keep: 5 }, ['etcd-snapshot-schedule-cron=@every 90m']],
  ['@hourly', '168', { schedule: '0 * * * *', keep: 64 }, ['etcd-snapshot-retention=168']],
  ['@hourly', '0', { schedule: '0 * * * *', keep: 64 }, ['etcd-snapshot-retention=0']],
])(
  'carries schedule %s with retention %s into the spec, or reports it as lost',
  (...[cron, retention, fields, lost]) => {
    const flags = { 'etcd-snapshot-schedule-cron': [cron], 'etcd-snapshot-retention': [retention] }
    expect(snapshotSpecFromFlags(flags)).toEqual(fields)
    const snapshots = { schedule: '0 */6 * * *', timeZone: 'UTC', ...fields }
    expect(findLostSnapshotSettings(flags, snapshots)).toEqual({ uploadsToS3: false, flags: lost })
  },
)

it('no settings are lost if k3s snapshots are off, and all are if the spec disables snapshots', () => {
  const flags = { 'etcd-s3': ['true'], 'etcd-snapshot-retention': ['8'] }
  expect(findLostSnapshotSettings({ ...flags, 'etcd-disable-snapshots': ['true'] }, false)).toBeNull()
  expect(findLostSnapshotSettings(flags, false)).toEqual({
    uploadsToS3: true,
    flags: ['etcd-snapshot-retention=8'],
  })
})

import { expect, it } from 'vitest'
import { s3TargetFromFlags } from './s3-target.ts'

it.each([
  [{ 's3-config-secret': 's3' }, null],
  [{ 's3-bucket': 'b1', 's3-endpoint': 's3.amazonaws.com' }, 's3://b1 --keep-last 5'],
  [
    { 's3-bucket': 'b1', 's3-folder': "/bob's k3s/", 'snapshot-retention': '0' },
    `'s3://b1/bob'\\''s k3s' --keep-last 1000`,
  ],
  [
    {
      's3-bucket': 'b1',
      's3-endpoint': 'minio:9000',
      's3-insecure': 'true',
      's3-retention': '30',
      'snapshot-retention': '3',
    },
    's3://b1 --endpoint http://minio:9000 --keep-last 30',
  ],
  [
    {
      's3-bucket': 'b1',
      's3-endpoint': 'minio',
      's3-region': 'eu',
      's3-bucket-lookup-type': 'dns',
      's3-endpoint-ca': '/ca.pem',
    },
    's3://b1 --endpoint https://minio --region eu --addressing virtual --ca-file /ca.pem --keep-last 5',
  ],
])('the flags %o become the target %s', (flags, command) => {
  const target = s3TargetFromFlags(
    Object.fromEntries(Object.entries(flags).map(([flag, value]) => [`etcd-${flag}`, [value]])),
  )
  expect(target).toBe(command)
})

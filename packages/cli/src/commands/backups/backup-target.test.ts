import { runCliCommand } from '@drover/test/kit/cli/run-command.ts'
import { expect, it } from 'vitest'

const TARGET = {
  name: 'far',
  url: 's3://b1/x',
  endpoint: null,
  region: null,
  addressing: null,
  ca: null,
  bandwidth: null,
  lock: null,
  retention: { last: 8, hourly: 0 },
  clusters: null,
  updatedAt: 1,
  backups: 2,
  bytes: 5_000_000,
  pending: 1,
  newestAt: null,
  checkedAt: 1,
  error: 'the bucket is full',
}
const answers = {
  'POST /api/v1/backup-targets': { target: TARGET, notes: [] },
  'PUT /api/v1/backup-targets/far': { target: TARGET, notes: [] },
  'GET /api/v1/backup-targets': [TARGET],
}
const credentials = { accessKeyId: 'AKIA1', secretAccessKey: 'hush' }
const run = (line: string) =>
  runCliCommand(['backup', 'target', ...line.split(' ')], {
    answers,
    input: 'AWS_ACCESS_KEY_ID=AKIA1\nAWS_SECRET_ACCESS_KEY=hush\n',
  })

it.each([
  [
    'add far s3://b1/x --endpoint s3.example.com --region eu --credentials-file - --bandwidth 40Mbit/s --lock-days 7 --cluster home',
    {
      name: 'far',
      url: 's3://b1/x',
      endpoint: 's3.example.com',
      region: 'eu',
      credentials,
      bandwidth: 5_000_000,
      lock: { mode: 'governance', days: 7 },
      clusters: ['home'],
    },
  ],
  ['add far /mnt/nas --keep-hourly 24', { name: 'far', url: '/mnt/nas', retention: { hourly: 24 } }],
  ['update far --credentials-file -', { credentials }],
  ['update far --bandwidth 0 --lock-days 0 --all-clusters', { bandwidth: null, lock: null, clusters: null }],
])('`drover backup target %s` sends only what it names', async (line, body) => {
  const { code, bodies, said } = await run(line)
  expect([code, bodies, said.out]).toEqual([0, [body], expect.stringContaining('keeps: last 8.')])
})

it.each([
  ['list', 0, /5\.0 MB.*failing\n\nfar: the bucket is full/],
  ['add far nas', 2, /the URL: must be s3:/],
  ['add far /mnt/nas --bandwidth 5M', 2, /use 5MB\/s or 40Mbit\/s/],
  ['add far /mnt/nas --keep-last 5000', 2, /--keep-last: /],
  [
    'add far s3://b1 --credentials-file - --endpoint https://me:hush@example.com',
    2,
    /--endpoint: must be a host/,
  ],
  ['update far --lock-mode compliance', 2, /needs --lock-days/],
  ['update far', 2, /nothing to change/],
])('`drover backup target %s` exits with %i', async (line, exitCode, text) => {
  const { code, said } = await run(line)
  expect([code, said.out + said.err]).toEqual([exitCode, expect.stringMatching(text)])
  expect(said.out + said.err).not.toContain('hush')
})

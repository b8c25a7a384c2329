import { createFakeIo, responsesInSequence } from '@drover/test/kit/cli/fake-io.ts'
import { SAMPLE_PLAN } from '@drover/test/kit/cli/fixtures.ts'
import { runCliCommand } from '@drover/test/kit/cli/run-command.ts'
import { expect, it } from 'vitest'
import { offerVolumeRestore } from '../../actions/restore-volumes.ts'

const PATH = '/api/v1/clusters/home/volumes'
const backup = {
  id: '4f2a9c1e',
  at: 0,
  mode: 'live',
  bytes: 2e6,
  addedBytes: 1e6,
  host: 'two',
  earlierClaim: false,
}
const listOf = (more: object, recovering = false) => ({
  cluster: 'home',
  error: null,
  recovering,
  copies: [{ name: 'offsite', current: false, failing: false }],
  volumes: [
    {
      name: 'shop/data',
      state: 'saved',
      reason: null,
      host: 'two',
      mode: 'live',
      progress: null,
      backups: [backup],
      ...more,
    },
  ],
})

it.each([
  [{}, 0, 'backed up shop/data as 4f2a9c1e: 2.0 MB, of which 1.0 MB were sent'],
  [{ state: 'failed', reason: 'the disk is full' }, 1, "shop/data wasn't backed up: the disk is full"],
])('`drover volume backup` shows progress, and waits for the result %j', async (result, exit, line) => {
  const { code, said } = await runCliCommand(['volume', 'backup', 'home'], {
    answers: {
      [`POST ${PATH}/backup`]: { queued: ['shop/data'] },
      [`GET ${PATH}`]: responsesInSequence(listOf({ progress: '1 of 2 MB' }), listOf(result)),
    },
  })
  expect([code, said.out.trim(), said.err]).toEqual([exit, line, expect.stringContaining('1 of 2 MB')])
})

it.each([
  ['restore home', '--lost or --all'],
  ['restore home data', 'NAMESPACE/CLAIM'],
  ['delete-backups home shop/data', '--confirm'],
])('`drover volume %s` sends nothing', async (line, hint) => {
  const { code, said, sent } = await runCliCommand(['volume', ...line.split(' ')])
  expect([code > 0, said.err, sent]).toEqual([true, expect.stringContaining(hint), []])
})

it('after a replacement with --yes, the lost volumes are named with their command, and not restored', async () => {
  const fetching = listOf({ backups: [] }, true)
  const lost = listOf({ state: 'lost' })
  const io = createFakeIo({
    isTerminal: true,
    typed: 'y',
    answers: { [`GET ${PATH}?refresh=true`]: fetching, [`GET ${PATH}`]: responsesInSequence(fetching, lost) },
  })
  const findings = [{ said: { code: 'finding.volume-backup-ages' } }]
  await offerVolumeRestore(io, { ...SAMPLE_PLAN, findings }, { yes: true })
  expect(io.said.err).toBe('Fetching the volume backups from offsite …\n')
  expect(io.said.out).toMatch(/shop\/data\nTo restore them: drover volume restore home --lost\n$/)
})

import { createFakeIo, responsesInSequence } from '@drover/test/kit/cli/fake-io.ts'
import { describe, expect, it } from 'vitest'
import { runCli } from '../program.ts'
import { CliError } from '../cli-error.ts'

describe('status --watch', () => {
  it('`drover status --watch` keeps running while the coordinator is unreachable', async () => {
    const unreachable = new CliError(1, "can't reach the coordinator")
    const answers = {
      'GET /api/v1/clusters': responsesInSequence([], unreachable, new Error('the end of this test')),
    }
    const io = createFakeIo({ answers })
    await expect(runCli(['status', '--watch'], io)).rejects.toThrow('the end of this test')
    expect(io.said.out).toMatch(/can't reach the coordinator[^]*Retrying/)
  })
})

import { startFrequentBackups } from '../../test/kit/model/frequent-backups.ts'
import { MINUTE } from '../../test/kit/model/specs.ts'
import type { Site } from './measure.ts'

/** Starts a simulated cluster of two hosts, and backs up each of its claims. */
export const openClaims = async (count: number): Promise<Site> => {
  const claims = await startFrequentBackups(count)
  const { site } = claims
  // With longer ticks, the next round would be due before this one has ended.
  await claims.backUpAfter(15 * MINUTE, 500)
  return {
    coordinator: site.coordinator,
    token: site.token,
    cluster: 'edge',
    host: 'edge-2',
    spec: await site.must('get', 'spec', 'edge'),
    commands: ['volume restore CLUSTER --all', 'volume move CLUSTER shop/data --onto edge-1', 'drain HOST'],
    pass: (ms) => site.tick(ms),
    [Symbol.asyncDispose]: claims[Symbol.asyncDispose],
  }
}

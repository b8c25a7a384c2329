import type { QuickStart } from './quick-start.ts'

const FLAPPING = /^.*disconnected \d+ times within an hour/

/**
 * Whether the cluster whose `drover status` this is has no fault other than flapping hosts. A test that cuts
 * a host's power three times gets that warning, which is true and lasts for an hour.
 */
export const isHealthyOrFlapping = async (tour: QuickStart, status: string): Promise<boolean> => {
  if (!FLAPPING.test(status)) return status.startsWith('home is healthy')
  const conditions = (await tour.type('drover get conditions')).split('\n')
  return conditions.every((line) => !/ (?:False|Unknown) /.test(line) || FLAPPING.test(line))
}

import { type Json, TIME_LIMITS_MS } from '@drover/protocol'
import { truncateText } from '../core/text.ts'
import type { UnitsWriter } from '../host/units.ts'
import type { ClusterInspector } from '../resident/message-handlers.ts'
import { childInvocation } from '../runner/launcher.ts'

/** Inspects the cluster in a child process (`program`), because the lists that it reads may be large. */
export const createClusterInspector =
  (units: Pick<UnitsWriter, 'run'>, program: string): ClusterInspector =>
  async (topic, params) => {
    const encoded = Buffer.from(JSON.stringify(params)).toString('base64url')
    const child = childInvocation(program, ['inspect', topic, encoded])
    try {
      const limitSeconds = TIME_LIMITS_MS.program / 1000
      const { code, stdout, stderr } = await units.run({ ...child, title: 'inspection', limitSeconds })
      if (code === 0) return { report: JSON.parse(stdout) as Json, error: null }
      const cause = stderr.replace('drover-agent: ', '').trim().replaceAll(/\s+/g, ' ')
      return { report: null, error: truncateText(cause || 'the inspection was stopped', 400) }
    } catch (error) {
      return { report: null, error: truncateText(String(error), 400) }
    }
  }

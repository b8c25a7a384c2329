import type { Message, MessageCode } from '@drover/protocol'
import type { HostRow } from '../../store/hosts.ts'

/** The conditions that a host keeps until the operator clears them, and the finding that each is stored as. */
const STORED_AS = {
  cloned: 'host.clone',
  'rolled-back': 'host.rolled-back',
} as const satisfies Record<string, MessageCode>

type HostCondition = keyof typeof STORED_AS

export const hasCondition = ({ findings }: HostRow, condition: HostCondition): boolean =>
  findings.some(({ code }) => code === STORED_AS[condition])

/** Returns a host's findings without the one that records a condition. */
export const findingsWithoutCondition = (
  { findings }: HostRow,
  condition: HostCondition,
): readonly Message[] => findings.filter(({ code }) => code !== STORED_AS[condition])

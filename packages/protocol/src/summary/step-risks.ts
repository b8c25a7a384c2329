import type { Message, MessageCode } from '../message.ts'
import { createMessage } from '../messages/format-message.ts'
import { formatNameList } from '../messages/host-names.ts'
import type { PlanStepGroup } from './step-lines.ts'

/** Maps a step's reason to a warning, for steps that interrupt the API or can't be undone. */
const RISK_BY_REASON: Readonly<Partial<Record<MessageCode, MessageCode>>> = {
  'why.restart.server': 'risk.restart',
  'why.restart.fault.server': 'risk.restart',
  'why.renew.server': 'risk.restart',
  'why.restore': 'risk.restore',
  'why.delete': 'risk.delete',
}

/** Returns warnings about a plan's steps that interrupt the API or can't be undone, to show before approval. */
export const planRiskWarnings = (lines: readonly PlanStepGroup[]): readonly Message[] =>
  [...new Set(Object.values(RISK_BY_REASON))].flatMap((risk) => {
    const hosts = lines
      .filter(({ why }) => why.some(({ said: message }) => RISK_BY_REASON[message.code] === risk))
      .flatMap((line) => line.hosts)
    return hosts.length === 0 ? [] : [createMessage(risk, { hosts: formatNameList(hosts) })]
  })

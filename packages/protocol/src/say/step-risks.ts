import type { Said, SaidCode } from '../said.ts'
import { say } from './render.ts'
import { shortNames } from './host-names.ts'
import type { StepLine } from './step-lines.ts'

/** What a step means that is planned for such a reason, where that interrupts the API or cannot be undone. */
const RISKS: Readonly<Partial<Record<SaidCode, SaidCode>>> = {
  'why.restart.server': 'risk.restart',
  'why.renew.server': 'risk.restart',
  'why.restore': 'risk.restore',
  'why.delete': 'risk.delete',
}

/** What a person should know of a plan before approving it, and no finding says. */
export const stepRisks = (lines: readonly StepLine[]): readonly Said[] =>
  [...new Set(Object.values(RISKS))].flatMap((risk) => {
    const hosts = lines
      .filter(({ why }) => why.some(({ said }) => RISKS[said.code] === risk))
      .flatMap((line) => line.hosts)
    return hosts.length === 0 ? [] : [say(risk, { hosts: shortNames(hosts) })]
  })

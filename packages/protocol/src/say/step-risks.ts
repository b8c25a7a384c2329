import type { Said, SaidCode } from '../said.ts'
import { say } from './render.ts'
import { shortNames } from './host-names.ts'
import type { StepLine } from './step-lines.ts'

/** Maps a step's reason to a warning, for steps that interrupt the API or can't be undone. */
const RISKS: Readonly<Partial<Record<SaidCode, SaidCode>>> = {
  'why.restart.server': 'risk.restart',
  'why.renew.server': 'risk.restart',
  'why.restore': 'risk.restore',
  'why.delete': 'risk.delete',
}

/** Returns the warnings that a user should see before approving a plan, beyond its findings. */
export const stepRisks = (lines: readonly StepLine[]): readonly Said[] =>
  [...new Set(Object.values(RISKS))].flatMap((risk) => {
    const hosts = lines
      .filter(({ why }) => why.some(({ said }) => RISKS[said.code] === risk))
      .flatMap((line) => line.hosts)
    return hosts.length === 0 ? [] : [say(risk, { hosts: shortNames(hosts) })]
  })

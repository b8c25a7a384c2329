import { createRekeyer } from '../agent-updates/rekey-hosts.ts'
import { applyUpdatePolicy } from '../rollouts/start-agent-update.ts'
import type { Task } from './task.ts'

export const createAgentUpdateTasks = (): readonly Task[] => [
  {
    name: 'update-agents',
    summary: 'With the policy auto, rolls the signed Drover agent out to the hosts that lack it',
    everyMs: 10_000,
    heldAfterRestore: true,
    heldWhenSuperseded: true,
    run: applyUpdatePolicy,
  },
  {
    name: 'rotate-release-key',
    summary: 'Passes a rotation of the release key on to the hosts',
    everyMs: 5_000,
    heldAfterRestore: true,
    heldWhenSuperseded: true,
    run: createRekeyer(),
  },
]

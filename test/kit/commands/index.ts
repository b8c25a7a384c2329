import { applyCommand } from './apply-command.ts'
import { approveCommand } from './approve-command.ts'
import { askCommand } from './ask-command.ts'
import { cancelCommand } from './cancel-command.ts'
import type { ScenarioCommand } from './command.ts'
import { configCommand } from './config-command.ts'
import { coordinatorCommand } from './coordinator-command.ts'
import { existingCommand } from './existing-command.ts'
import { failCommand } from './fail-command.ts'
import { finishedCommand } from './finished-command.ts'
import { hostCommand } from './host-command.ts'
import { pauseCommand } from './pause-command.ts'
import { planCommand } from './plan-command.ts'
import { releaseCommand } from './release-command.ts'
import { replaceCommand } from './replace-command.ts'
import { retryCommand } from './retry-command.ts'
import { rotateCommand } from './rotate-command.ts'
import { runCommand } from './run-command.ts'
import { sleepCommand } from './sleep-command.ts'
import { specCommand } from './spec-command.ts'
import { statusCommand } from './status-command.ts'

export const SCENARIO_COMMANDS: readonly ScenarioCommand[] = [
  hostCommand,
  existingCommand,
  coordinatorCommand,
  releaseCommand,
  specCommand,
  applyCommand,
  finishedCommand,
  approveCommand,
  runCommand,
  sleepCommand,
  planCommand,
  askCommand,
  replaceCommand,
  rotateCommand,
  failCommand,
  pauseCommand,
  cancelCommand,
  retryCommand,
  configCommand,
  statusCommand,
]

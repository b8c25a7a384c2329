import { applyCommand } from './apply-command.ts'
import { approveCommand } from './approve-command.ts'
import { requestOperationCommand } from './ask-command.ts'
import { cancelCommand } from './cancel-command.ts'
import type { ScenarioCommand } from './command.ts'
import { printK3sConfigCommand } from './config-command.ts'
import { setCoordinatorHostCommand } from './coordinator-command.ts'
import { addUnmanagedK3sCommand } from './existing-command.ts'
import { failStepCommand } from './fail-command.ts'
import { createRunningClusterCommand } from './finished-command.ts'
import { defineHostCommand } from './host-command.ts'
import { restoreOntoCommand } from './onto-command.ts'
import { pauseCommand } from './pause-command.ts'
import { planCommand } from './plan-command.ts'
import { rebootCommand } from './reboot-command.ts'
import { setReleaseChannelCommand } from './release-command.ts'
import { replaceCommand } from './replace-command.ts'
import { retryCommand } from './retry-command.ts'
import { rotateCommand } from './rotate-command.ts'
import { runCommand } from './run-command.ts'
import { sleepCommand } from './sleep-command.ts'
import { planSpecCommand } from './spec-command.ts'
import { statusCommand } from './status-command.ts'
import { breakHostCommand } from './break-command.ts'
import { repairCommand } from './repair-command.ts'
import { updateOsCommand } from './update-os-command.ts'

export const SCENARIO_COMMANDS: readonly ScenarioCommand[] = [
  defineHostCommand,
  breakHostCommand,
  repairCommand,
  addUnmanagedK3sCommand,
  setCoordinatorHostCommand,
  setReleaseChannelCommand,
  planSpecCommand,
  applyCommand,
  createRunningClusterCommand,
  approveCommand,
  runCommand,
  sleepCommand,
  planCommand,
  requestOperationCommand,
  restoreOntoCommand,
  replaceCommand,
  rotateCommand,
  updateOsCommand,
  rebootCommand,
  failStepCommand,
  pauseCommand,
  cancelCommand,
  retryCommand,
  printK3sConfigCommand,
  statusCommand,
]

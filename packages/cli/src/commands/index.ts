import type { CliCommand } from '../command.ts'
import { add } from './add-host.ts'
import { adopt } from './adopt.ts'
import { apiLevel } from './api-level.ts'
import { apply, plan } from './apply.ts'
import { approve } from './approve.ts'
import { artifacts } from './artifacts.ts'
import { audit } from './audit.ts'
import { backup } from './backup.ts'
import { bundle } from './bundle.ts'
import { check } from './check.ts'
import { completeWords, completion } from './completion.ts'
import { context } from './context.ts'
import { describe } from './describe.ts'
import { discard } from './discard.ts'
import { doctor } from './doctor.ts'
import { etcd } from './etcd.ts'
import { get } from './get.ts'
import { init, login } from './init.ts'
import { joinCommand } from './join-command.ts'
import { kubeconfig } from './kubeconfig.ts'
import { label } from './label.ts'
import { logs } from './logs.ts'
import { deleteResource } from './delete.ts'
import { mute, unmute } from './mute.ts'
import { notify } from './notify.ts'
import { open } from './open.ts'
import { recovery } from './recovery.ts'
import { release } from './release.ts'
import { releaseKey } from './release-key.ts'
import { replace } from './replace.ts'
import { drain, reboot, uncordon } from './maintenance.ts'
import { restore } from './restore.ts'
import { rollout } from './rollout.ts'
import { rotate } from './rotate.ts'
import { secret } from './secret.ts'
import { snapshot } from './snapshot.ts'
import { status } from './status.ts'
import { cancel, pause, resume, retry } from './run-control.ts'
import { token } from './token.ts'
import { up } from './up.ts'
import { upgrade } from './upgrade.ts'
import { version } from './version.ts'
import { schema, validate } from './validate.ts'

/** All commands. Each also needs a line in `help.ts`. */
export const COMMANDS: readonly CliCommand[] = [
  up,
  add,
  init,
  login,
  context,
  token,
  rotate,
  joinCommand,
  upgrade,
  releaseKey,
  label,
  get,
  describe,
  check,
  validate,
  schema,
  plan,
  apply,
  secret,
  adopt,
  approve,
  discard,
  status,
  doctor,
  etcd,
  mute,
  unmute,
  open,
  notify,
  audit,
  pause,
  resume,
  cancel,
  retry,
  rollout,
  kubeconfig,
  snapshot,
  backup,
  restore,
  recovery,
  logs,
  bundle,
  artifacts,
  drain,
  uncordon,
  reboot,
  replace,
  deleteResource,
  release,
  apiLevel,
  completion,
  version,
  completeWords,
]

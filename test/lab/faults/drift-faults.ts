import { K3S_LAYOUT } from '@drover/protocol'
import { ON_AGENT, ON_SERVER, type Fault } from './fault.ts'

const { agentToken, dropIn, nodePassword, serverToken } = K3S_LAYOUT
const UNIT_FILE = '/etc/systemd/system/$unit.service'

/** Changes by hand to what Drover installed. One `drover apply` should repair each of them. */
export const DRIFT_FAULTS: readonly Fault[] = [
  {
    name: 'node-deleted',
    ...ON_SERVER,
    inject: 'kubectl delete node node-2',
    cause: /Node.*(?:deleted|missing)|no Node/,
    reasons: ['NodeMissing'],
    undo: (_host, { lab }) => lab.host('node-2').must('systemctl restart --no-block k3s-agent'),
  },
  {
    name: 'unit-disabled',
    ...ON_SERVER,
    inject: 'systemctl disable $unit',
    cause: /boots/,
    reasons: ['K3sDisabled'],
    undo: 'systemctl enable $unit',
  },
  {
    name: 'binary-replaced',
    ...ON_SERVER,
    inject: 'save $binary; cp -a $binary $binary.new; echo >>$binary.new; mv $binary.new $binary; restart',
    cause: /binary/,
    reasons: ['BinaryReplaced'],
    undo: 'restore $binary',
  },
  {
    name: 'server-token-overwritten',
    ...ON_SERVER,
    inject: `save ${serverToken}; echo not-the-token >${serverToken}; restart`,
    cause: /token/,
    reasons: ['TokenChanged', 'TokenRejected'],
    undo: `restore ${serverToken}`,
  },
  {
    name: 'agent-token-deleted',
    ...ON_AGENT,
    inject: `save ${agentToken}; rm ${agentToken}; restart`,
    cause: /token/,
    reasons: ['TokenMissing', 'TokenChanged'],
    undo: `restore ${agentToken}`,
  },
  {
    name: 'node-password-lost',
    ...ON_AGENT,
    inject: `save ${nodePassword}; rm ${nodePassword}; restart`,
    cause: /node password/,
    reasons: ['NodePasswordRejected', 'NodePasswordMissing'],
    undo: `restore ${nodePassword}`,
  },
  {
    name: 'config-edited',
    ...ON_AGENT,
    inject: `save ${dropIn}; echo 'debug: true' >>${dropIn}`,
    cause: /config|settings|50-drover/,
    reasons: ['ConfigChanged'],
    undo: `restore ${dropIn}`,
  },
  {
    name: 'config-deleted',
    ...ON_AGENT,
    inject: `save ${dropIn}; rm ${dropIn}; restart`,
    cause: /config|settings|50-drover/,
    reasons: ['ConfigChanged'],
    undo: `restore ${dropIn}`,
  },
  {
    name: 'unit-edited',
    ...ON_AGENT,
    inject: `save ${UNIT_FILE}; sed -i 's/^Restart=.*/Restart=no/' ${UNIT_FILE}; systemctl daemon-reload`,
    cause: /unit|\.service/,
    reasons: ['UnitChanged'],
    undo: `restore ${UNIT_FILE}; systemctl daemon-reload`,
  },
  {
    name: 'unit-masked',
    ...ON_AGENT,
    inject: `save ${UNIT_FILE}; stop; ln -sf /dev/null ${UNIT_FILE}; systemctl daemon-reload`,
    cause: /masked/,
    reasons: ['K3sMasked'],
    manual: 'systemctl unmask $unit',
    undo: `restore ${UNIT_FILE}; systemctl daemon-reload; systemctl enable $unit`,
  },
  {
    name: 'binary-deleted',
    ...ON_AGENT,
    inject: 'save $binary; rm $binary; restart',
    cause: /k3s is missing|binary/,
    reasons: ['BinaryMissing', 'BinaryReplaced'],
    undo: 'restore $binary',
  },
  {
    name: 'binary-not-executable',
    ...ON_AGENT,
    inject: 'chmod 644 $binary; restart',
    cause: /executable/,
    reasons: ['BinaryNotExecutable'],
    manual: 'chmod 755 $binary',
  },
  {
    name: 'agent-uninstalled',
    ...ON_AGENT,
    inject: '/usr/local/bin/k3s-agent-uninstall.sh',
    cause: /uninstalled|isn't installed/,
    reasons: ['K3sUninstalled', 'K3sNotInstalled'],
  },
]

/** Messages about OS updates and pending reboots. */
export const OS_UPDATE_MESSAGES = {
  'step.packages.upgrade.security': "install the OS's security updates",
  'step.packages.upgrade.all': 'install all OS updates',
  'step.packages.upgrade.irreversible': "packages aren't downgraded again",
  'why.packages.upgrade': 'OS updates were requested by {who}',
  'outline.os-update.security': 'installs security updates on {count|host}',
  'outline.os-update.all': 'installs all OS updates on {count|host}',
  'agent-too-old.os-updates': 'OS updates',
  'os-updates.begun': 'the window of {cluster} is open: Drover is installing OS updates',
  'os-updates.rebooting': 'the window of {cluster} is open: Drover is rebooting {hosts}',
  'os-updates.blocked': "the window of {cluster} is open, but OS updates and reboots can't start: {why}",
  'os-updates.installed': '{count|package} updated on {host}: {packages}',
  'os-updates.none': 'no OS updates to install on {host}',
  'os-updates.window-closed':
    'the window of {cluster} closed before the OS updates of {hosts}; they follow in the next window, or now with: drover upgrade os {cluster}',
  'finding.reboot-pending': '{cluster} has a pending reboot on {hosts}',
  'finding.reboot-planned': 'a reboot is pending on {hosts}; it is due in the window {window} ({timeZone})',
  'finding.os-updates-blocked':
    "the window of {cluster} is open, but OS updates and reboots can't start: {why}",
  'finding.os-updates-offline': "the OS updates of {cluster} leave out {hosts}, which Drover can't reach",
  'finding.os-updates-server':
    "OS updates can't start in {cluster} while {hosts} is unreachable or not running",
  'finding.os-updates-unsupported':
    'Drover installs no OS updates on {hosts}: it supports only apt and dnf, and no image-based system',
} as const

export const OS_UPDATE_FIXES = {
  'finding.reboot-pending': 'when it suits you, run drover reboot {cluster} --if-needed',
  'finding.os-updates-blocked':
    'Drover tries again until the window closes; to see what is wrong: drover doctor {cluster}',
  'finding.os-updates-offline': 'when it is back, run: drover upgrade os {cluster}',
  'finding.os-updates-server': 'bring it back first; to see what is wrong: drover doctor {cluster}',
  'finding.os-updates-unsupported': "update it with its own system's tools",
} as const

export const STANDBY_MESSAGES = {
  'finding.standby-offline': "coordinator {id} at {url} is offline, so it can't take over",
  'finding.standby-behind': "the standby at {url} can't copy a shared file: {reason}",
  'finding.standby-older':
    'the standby at {url} runs Drover {version}, which is older than the active coordinator, so it may be unable to take over',
  'coordinator.took-over': 'the coordinator at {url} has taken over from {previous}',
} as const

export const STANDBY_FIXES = {
  'finding.standby-offline':
    'start it there with sudo systemctl start drover-coordinator; if it is permanently lost, run drover delete coordinator {id}',
  'finding.standby-behind':
    'fix that on the standby, which tries again every 30 s; to see its log there, run journalctl -u drover-coordinator',
  'finding.standby-older':
    'install the same release there; to compare the versions, run drover get coordinators',
} as const

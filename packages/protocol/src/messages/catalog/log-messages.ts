/** Messages that explain gaps in a component's logs. The web page doesn't include them. */
export const LOG_MESSAGES = {
  'log.dropped':
    'the journal on {host} dropped lines of k3s here, because they came too fast (lines: {count})',
  'log.begins.boot': 'the journal on {host} begins here: it is lost at each reboot',
  'log.begins.age': 'the journal on {host} begins here',
  'log.begins.file':
    "containerd's log on {host} begins here: older lines are in other files in /var/lib/rancher/k3s/agent/containerd",
  'log.more': 'there are older lines on {host}, which are left out here',
  'log.silent': 'its Drover agent is unreachable',
  'log.late': "its Drover agent didn't answer within {seconds} s",
  'log.old':
    'its Drover agent is too old to tell the components apart. To upgrade it, run drover join-command and paste its output on {host}',
} as const

/** Messages about cluster ports on public addresses, and about iptables rules that are loaded at boot. */
export const EXPOSURE_MESSAGES = {
  'finding.public-ports':
    'anyone can reach {ports} on the public addresses of {hosts}, unless a firewall in front of them blocks that: the spec has no firewall',
  'finding.public-ports.admins':
    'anyone can reach {ports} on the public addresses of {hosts}: the spec opens them to admins, and firewall.admins includes every address',
  'finding.front-end.iptables':
    "the iptables rules of {host} stay, and get Drover's accept rules ahead of their rejects, also in the file that is loaded at boot; what they allow and the spec doesn't is closed from now on",
} as const

export const EXPOSURE_FIXES = {
  'finding.public-ports':
    'add this to the spec, which leaves only SSH, the API and the coordinator open: firewall: { admins: [0.0.0.0/0, "::/0"], expose: [{ ports: [6443], to: admins }] }',
  'finding.public-ports.admins':
    'remove those ports from firewall.expose, or list only your own networks in firewall.admins',
  'finding.front-end.iptables':
    "add what has to stay open under firewall.expose (iptables -S INPUT on {host} lists it). In a cloud, also let the hosts reach each other in the network's security list or group",
} as const

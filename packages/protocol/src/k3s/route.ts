/**
 * The default route that Drover adds to a host that has none. 203.0.113.0/24 is reserved for documentation
 * (RFC 5737), so it hides no real network. The metric is higher than any that a network manager sets, so a
 * real route wins immediately. Its value (the digits of 203.0.113.0) also identifies the route as Drover's.
 */
export const FALLBACK_ROUTE = {
  link: 'drover-route',
  unit: 'drover-route',
  unitFile: '/etc/systemd/system/drover-route.service',
  address: '203.0.113.254/31',
  gateway: '203.0.113.255',
  metric: 2_031_130,
} as const

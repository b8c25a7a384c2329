/** On PostgreSQL, every response lists the URLs of all coordinators in this header, the active one's first. */
export const COORDINATORS_HEADER = 'drover-coordinators'

/** A standby sets this header. It has done nothing with the request, which can be sent to another coordinator. */
export const STANDBY_HEADER = 'drover-standby'

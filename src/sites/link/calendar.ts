/** The time of the calendar, in ms. Invitations and files outlast a process, and sites compare their clocks, so the monotonic one cannot serve. */
export const calendarMs = (): number => Date.now()

export const dayMs = 24 * 3600 * 1000

/** @param day - YYYY-MM-DD, in UTC */
export const hasPassed = (day: string): boolean => !(calendarMs() < Date.parse(day) + dayMs)

//! Finds the time of a line.

use super::{Prefixes, Roles};
use crate::read::ReadError;
use crate::read::clock::{RawTime, no_time};
use crate::read::own::fields::Field;
use crate::read::own::names::{Op, Role, unit_in_name};
use crate::read::own::sentence::Said;
use std::borrow::Cow;

pub(super) struct FoundTime<'a> {
    pub time: Option<RawTime>,
    pub text: Cow<'a, str>,
    /// The name of its field; empty for a time stamp before the fields.
    pub source: Option<&'a str>,
    pub rival: Option<&'a str>,
}

impl<'a> Roles<'a> {
    pub(super) fn until(&self, said: &Said<'a>) -> Result<Option<(RawTime, &'a str)>, ReadError> {
        let parsed =
            |text| RawTime::date(text).map(|time| (time, text)).ok_or_else(|| no_time(self.line, text));
        said.until.filter(|_| said.op == Op::Released).map(parsed).transpose()
    }

    pub(super) fn time(&self, said: &Said<'a>, [_, outer]: Prefixes<'a>) -> Result<FoundTime<'a>, ReadError> {
        let found = |time, text, source| FoundTime { time, text, source, rival: None };
        if let Some(text) = said.time {
            let time = RawTime::parse(text, None).ok_or_else(|| no_time(self.line, text))?;
            return Ok(found(Some(time), text.into(), None));
        }
        let date_in = |field: &'a Field<'a>| {
            Some(found(Some(RawTime::date(&field.value)?), (&*field.value).into(), Some(&*field.name)))
        };
        let stamp = || {
            let in_prefix =
                |text: &'a str| Some(found(Some(RawTime::in_prefix(text)?), text.into(), Some("")));
            in_prefix(said.header).or_else(|| in_prefix(outer))
        };
        let date = self.all(Role::Date).next().map(|(_, date)| date);
        let (Some((_, field)), rival) = self.surest(Role::Time) else {
            return Ok(date.and_then(date_in).or_else(stamp).unwrap_or(found(None, "".into(), Some(""))));
        };
        let text = self.joined(Role::Time, field)?;
        let time = RawTime::parse(&text, unit_in_name(&field.name));
        if (date.is_some() || field.name != "t") && !time.is_some_and(|time| time.is_date()) {
            if let Some(text) = date.map(|date| format!("{} {text}", date.value))
                && let Some(time) = RawTime::date(&text)
            {
                return Ok(found(Some(time), text.into(), Some(&field.name)));
            }
            // A field such as `time=12ms` is a duration if the line has a real time too.
            if !self.has_named(Role::Time)
                && let Some(dated) = self.all(Role::Time).find_map(|(_, it)| date_in(it)).or_else(stamp)
            {
                return Ok(dated);
            }
        }
        let time = time.ok_or_else(|| no_time(self.line, &text))?;
        Ok(FoundTime { rival: rival.map(|it| &*it.name), ..found(Some(time), text, Some(&field.name)) })
    }
}

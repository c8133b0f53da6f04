//! The Lua library `bit`: operations on 32-bit numbers. Their results are signed.

use mlua::{Lua, Table, Variadic};

type Fold = fn(i32, i32) -> i32;
type Shift = fn(i32, u32) -> i32;

pub fn library(lua: &Lua) -> mlua::Result<Table> {
    let bit = lua.create_table()?;
    let folds: [(&str, Fold); 3] = [("band", |a, b| a & b), ("bor", |a, b| a | b), ("bxor", |a, b| a ^ b)];
    for (name, fold) in folds {
        let run = move |_: &Lua, numbers: Variadic<f64>| {
            let result = numbers.iter().map(|number| bits(*number)).reduce(fold);
            result.ok_or(mlua::Error::runtime("bad argument #1 (number expected, got no value)"))
        };
        bit.set(name, lua.create_function(run)?)?;
    }
    let shifts: [(&str, Shift); 5] = [
        ("lshift", |number, by| number << by),
        ("rshift", |number, by| ((number as u32) >> by) as i32),
        ("arshift", |number, by| number >> by),
        ("rol", |number, by| number.rotate_left(by)),
        ("ror", |number, by| number.rotate_right(by)),
    ];
    for (name, shift) in shifts {
        let run = move |_: &Lua, (number, by): (f64, f64)| Ok(shift(bits(number), bits(by) as u32 & 31));
        bit.set(name, lua.create_function(run)?)?;
    }
    bit.set("tobit", lua.create_function(|_, number: f64| Ok(bits(number)))?)?;
    bit.set("bnot", lua.create_function(|_, number: f64| Ok(!bits(number)))?)?;
    bit.set("bswap", lua.create_function(|_, number: f64| Ok(bits(number).swap_bytes()))?)?;
    let tohex = |_: &Lua, (number, digits): (f64, Option<i32>)| {
        let digits = digits.unwrap_or(8);
        let text = format!("{:08x}", bits(number));
        let text = text[8 - digits.unsigned_abs().min(8) as usize..].to_owned();
        Ok(if digits < 0 { text.to_uppercase() } else { text })
    };
    bit.set("tohex", lua.create_function(tohex)?)?;
    Ok(bit)
}

/// The lowest 32 bits of a number.
fn bits(number: f64) -> i32 {
    number.rem_euclid(4_294_967_296.0) as u32 as i32
}
